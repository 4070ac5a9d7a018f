// SPDX-License-Identifier: Apache-2.0
#pragma once

// Adds the causes of common problems to the explanation of a subscription or topic.
//
// Threading: the functions are pure, so any thread may call them.

#include <cstdint>
#include <string>

#include "admin/explain/message_details.h"
#include "core/messages/explain_types.h"
#include "responses/messages.h"

namespace sluice::admin {

/// Diagnoses problems such as failing pushes or a filter that drops every message. In
/// `explanation`, it sets `status`, `failing_message` and `blocking_message`, and appends to
/// `warnings`.
void AddSubscriptionCauses(const core::SubscriptionExplanation& e, MessageAccess access,
                           responses::Subscription* explanation);

/// Reports the messages that were published while the topic had no subscription. In `explanation`,
/// it sets `published_without_subscription`, and appends to `warnings`.
void AddUnsubscribed(const core::UnsubscribedMessages& messages, responses::Topic* explanation);

}  // namespace sluice::admin

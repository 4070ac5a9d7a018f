// SPDX-License-Identifier: Apache-2.0
#pragma once

// Explains why a message was not delivered or why a subscription gets no messages:
//   GET  /admin/v1/explain/projects/P/topics/T
//   GET  /admin/v1/explain/projects/P/subscriptions/S[/messages/ID]
//
// Threading, ownership and failure: the rules in steps.h apply.

#include <string_view>

#include "admin/explain/message_details.h"
#include "admin/explain/response.h"
#include "admin/steps.h"
#include "core/messages/explain_types.h"
#include "responses/messages.h"

namespace sluice::admin {

/// Whether the path after `explain/` begins with the name of a topic or subscription.
[[nodiscard]] bool NamesTopicOrSubscription(std::string_view name);
/// Returns the name of the topic or subscription with which `name` begins. `name` must already be
/// percent-decoded.
[[nodiscard]] std::string_view MessageResourceOf(std::string_view name);

AsyncResponse ExplainMessages(Steps& steps, std::string_view name, MessageAccess access);

[[nodiscard]] responses::Subscription SubscriptionResponse(const core::SubscriptionExplanation& e,
                                                           Time now, MessageAccess access);

}  // namespace sluice::admin

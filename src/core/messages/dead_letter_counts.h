// SPDX-License-Identifier: Apache-2.0
#pragma once

// Counts and reports of dead letters, from any source.

#include "core/messages/state.h"

namespace sluice::core {

/// Counts the dead letters among messages that a client publishes to the topic: those whose
/// attributes name a subscription that has it as its dead letter topic.
void CountPublishedDeadLetters(MessageState& s, const TopicName& topic,
                               const MessagePayload& messages);

/// Reports that the dead letter topic of the subscription has no subscription; once, until it has
/// had one.
void ReportUnreadDeadLetters(MessageState& s, SubscriptionState& subscription);

}  // namespace sluice::core

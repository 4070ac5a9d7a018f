// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds what is wrong with a subscription: a message that keeps failing, a filter that drops
// everything, failed pushes. Each function reads a bounded number of messages.

#include <optional>
#include <vector>

#include "core/messages/state.h"

namespace sluice::core {

[[nodiscard]] std::optional<FailingMessage> FindFailingMessage(MessageState& s,
                                                               const SubscriptionState& sub);

/// Applies the filter to more of the backlog, unless a message has matched already. Changes only
/// SubscriptionState::filter_record. Errors: ColdRead().
Status SampleFilter(MessageState& s, SubscriptionState& sub);

/// Latest first. `message`: only those of this one.
[[nodiscard]] std::vector<PushFailure> LatestPushFailures(const MessageState& s,
                                                          const SubscriptionState& sub,
                                                          std::optional<MessageId> message);

}  // namespace sluice::core

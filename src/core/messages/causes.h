// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds out what is wrong with a subscription: a message that keeps failing, a filter that drops
// everything, or failed pushes. Each function reads a bounded number of messages.

#include <optional>
#include <vector>

#include "core/messages/state.h"

namespace sluice::core {

/// Returns the message that has failed most often.
[[nodiscard]] std::optional<FailingMessage> FindFailingMessage(MessageState& s,
                                                               const SubscriptionState& sub);
/// Does the same among the messages behind which later messages of their ordering key are held.
[[nodiscard]] std::optional<FailingMessage> FindBlockingMessage(MessageState& s,
                                                                const SubscriptionState& sub);

/// Returns a key whose subscriber may be waiting out a backoff.
[[nodiscard]] std::optional<HeldKey> FindHeldKey(MessageState& s, const SubscriptionState& sub);
/// Takes the notes that FindHeldKey and FindTroubles need. The maintenance calls it.
void WatchProgress(const MessageState& s, SubscriptionState& sub);
/// Notes that an operator is about to remove the message from the backlog.
void WatchRemoval(const MessageState& s, SubscriptionState& sub, MessageSequence sequence);

/// Returns how many messages at the start of the backlog the filter has excluded, and are kept only
/// because this process has not seen the filter match yet. Nothing is wrong with them, so the
/// statistics leave them out. It is zero for a filter that is known never to have matched.
[[nodiscard]] std::uint64_t CountExcluded(const SubscriptionState& sub);

/// Sums up what the other functions would find, cheaply enough to be asked of all subscriptions.
/// It leaves out `is_at_limit`.
[[nodiscard]] SubscriptionTroubles FindTroubles(MessageState& s, const SubscriptionState& sub);

/// Applies the filter to more of the backlog, to learn whether any message matches. Does nothing
/// once a message has matched. The findings go into SubscriptionState::filter_record, and the
/// backlog does not change.
/// Errors: ColdRead() if the next message must first be loaded from disk.
Status SampleFilter(MessageState& s, SubscriptionState& sub);

/// Returns the subscription's most recent failed pushes, newest first. If `message` is set, only
/// the failures of that message are returned.
[[nodiscard]] std::vector<PushFailure> LatestPushFailures(const MessageState& s,
                                                          const SubscriptionState& sub,
                                                          std::optional<MessageId> message);

}  // namespace sluice::core

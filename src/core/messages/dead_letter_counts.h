// SPDX-License-Identifier: Apache-2.0
#pragma once

// A consumer can publish a failed message to the dead letter topic itself, instead of leaving that
// to the server. This file counts such dead letters. It also reports dead letter
// topics that nobody reads.

#include "core/messages/state.h"

namespace sluice::core {

/// Returns the subscription that the attributes of a dead letter name, or null unless `topic` is
/// the dead letter topic of that subscription.
[[nodiscard]] SubscriptionState* FindSourceOfLetter(const MessageState& s, const TopicName& topic,
                                                    const MessageView& message);

/// Counts the dead letters among the messages that a client publishes to `topic`. A message is a
/// dead letter if its attributes name a subscription whose dead letter topic is `topic`.
/// Requires: the messages are appended next.
void CountPublishedDeadLetters(MessageState& s, const TopicName& topic,
                               const MessagePayload& messages);

/// Remembers where a message of `topic` has failed, if it is a dead letter. The memory is bounded,
/// and prefers the latest messages of each source.
void NoteDeadLetterSource(TopicState& topic, MessageSequence sequence, const MessageView& message);

/// Returns subscriptions that are known to have dead letters in the backlog of `holder`.
[[nodiscard]] std::vector<SubscriptionName> DeadLetterSourcesOf(MessageState& s,
                                                                const SubscriptionState& holder);

/// Emits UnreadDeadLetters if the subscription's dead letter topic has no subscription of its own.
/// The report is emitted only once. It can come again only after a later call has found a
/// subscription on the topic.
void ReportUnreadDeadLetters(MessageState& s, SubscriptionState& subscription);

}  // namespace sluice::core

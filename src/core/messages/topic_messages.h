// SPDX-License-Identifier: Apache-2.0
#pragma once

// Manages the messages of a topic: appends them, loads them into memory, and keeps them for as long
// as they are needed.

#include <memory>
#include <optional>

#include "core/messages/state.h"

namespace sluice::core {

/// Appends the messages to the topic and wakes its subscriptions. Returns the first sequence.
MessageSequence AppendMessages(MessageState& s, TopicState& topic,
                               std::shared_ptr<const MessagePayload> payload);
/// Returns the schema revisions against which a publisher must still validate its messages.
/// `checked` names the revisions that it has already used. If the topic accepts exactly those
/// revisions, the result is empty.
/// Errors: NOT_FOUND if the schema, or a revision that the topic names, was deleted.
StatusOr<std::optional<SchemaCheckNeeded>> NeededSchemaCheck(const MessageState& s,
                                                             const TopicState& topic,
                                                             const AcceptedSchema& checked);
/// Returns whether the message can be read, either from memory or after a load.
[[nodiscard]] bool IsStored(const TopicState& topic, MessageSequence sequence);
/// Requests a load of the topic's messages, starting at `sequence`. A topic runs one load at a
/// time, so further requests wait in a queue.
void RequestLoad(MessageState& s, TopicState& topic, MessageSequence sequence);
/// Returns the topic's own retention: its setting or else the server's default, capped by the
/// server's limit. Returns nothing if neither is set, or if the topic was deleted.
std::optional<Duration> TopicRetention(const MessageState& s, const TopicState& topic);
/// Returns whether the topic has a subscription or a retention. Otherwise it keeps nothing.
[[nodiscard]] bool KeepsMessages(const MessageState& s, const TopicState& topic);
/// Returns whether the topic has a retention, or a subscription whose filter lets `message` pass.
[[nodiscard]] bool WouldKeep(const MessageState& s, const TopicState& topic,
                             const MessageView& message);
/// Erases a deleted topic and its messages if no subscription or snapshot refers to it any more. In
/// that case, `topic` is destroyed.
void EraseTopicIfUnused(MessageState& s, TopicState& topic);

/// Counts the retained messages before `end` as removed for `cause`. This applies only to a topic
/// without subscriptions, whose messages were kept only by its retention and never delivered.
void CountUnreadRemoval(MessageState& s, const TopicState& topic, MessageSequence end,
                        RemovalCause cause);

}  // namespace sluice::core

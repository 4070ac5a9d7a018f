// SPDX-License-Identifier: Apache-2.0
#pragma once

// The messages of a topic: published, loaded into memory, and kept while they are needed.

#include <memory>
#include <optional>

#include "core/messages/state.h"

namespace sluice::core {

/// Appends the messages to the topic and wakes its subscriptions. Returns the first sequence.
MessageSequence AppendMessages(MessageState& s, TopicState& topic,
                               std::shared_ptr<const MessagePayload> payload);
/// What a publisher must do first, unless `checked` is the schema that the topic accepts.
/// Errors: NOT_FOUND for a deleted schema or revision.
StatusOr<std::optional<SchemaCheckNeeded>> NeededSchemaCheck(const MessageState& s,
                                                             const TopicState& topic,
                                                             const AcceptedSchema& checked);
/// Whether the message can be read, from memory or after a load.
[[nodiscard]] bool IsStored(const TopicState& topic, MessageSequence sequence);
/// Requests the part of the topic that begins at `sequence`; one load at a time, in turn.
void RequestLoad(MessageState& s, TopicState& topic, MessageSequence sequence);
/// The retention of the topic itself: its own setting or the server's default.
std::optional<Duration> TopicRetention(const MessageState& s, const TopicState& topic);
/// Erases the messages of a deleted topic once no subscription or snapshot needs them.
void EraseTopicIfUnused(MessageState& s, TopicState& topic);

/// Counts the messages before `end` that only the topic's retention has kept, because the topic has
/// no subscription.
void CountUnreadRemoval(MessageState& s, const TopicState& topic, MessageSequence end,
                        RemovalCause cause);

}  // namespace sluice::core

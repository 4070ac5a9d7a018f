// SPDX-License-Identifier: Apache-2.0
#pragma once

// Copies a message to the dead letter topic of its subscription.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "core/messages/state.h"

namespace sluice::core {

/// Returns a copy of the message with the attributes that name its origin, and `cause` unless that
/// is empty.
[[nodiscard]] std::shared_ptr<const MessagePayload> DeadLetterOf(const SubscriptionState& source,
                                                                 const MessageBatch& batch,
                                                                 MessageSequence sequence,
                                                                 std::int32_t attempts,
                                                                 std::string_view cause);

/// Appends `letter`, the copy of the message `sequence`, to the dead letter topic `target`. The
/// caller must take the message out of the backlog in the same step.
void AppendDeadLetter(SubscriptionState& source, MessageSequence sequence, TopicState& target,
                      std::shared_ptr<const MessagePayload> letter);

/// Remembers where a message of the subscription went, so that MessageMachine::Explain can say it.
void NoteMove(SubscriptionState& sub, MessageSequence sequence, const MessageWait& move);

/// Returns the value of kOriginalMessageAttribute for a copy of `letter`, whose source subscription
/// belongs to `topic`. It is empty if the dead letter names no original.
[[nodiscard]] std::string FirstOriginalOf(const MessageView& letter, const TopicName& topic);

[[nodiscard]] bool IsDeadLetter(const MessageView& message);

}  // namespace sluice::core

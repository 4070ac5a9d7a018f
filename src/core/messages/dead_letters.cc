// SPDX-License-Identifier: Apache-2.0
// Copies a message that has reached the limit of attempts to the dead letter topic.
#include "base/dead_letter_attributes.h"
#include "core/messages/dead_letter_counts.h"
#include "core/messages/state.h"
#include "core/messages/topic_messages.h"

namespace sluice::core {
namespace {

constexpr std::size_t kRecentDeadLettersMax = 100;

// Copies the message with the attributes that name its origin.
std::shared_ptr<const MessagePayload> Forwarded(const MessageView& message, Time publish_time,
                                                const SubscriptionName& source,
                                                std::int32_t attempts) {
  MessageWriter writer;
  writer.Begin(message.ordering_key());
  message.ForEachAttribute([&](std::string_view key, std::string_view value) {
    // A message that was a dead letter before names only its last origin.
    if (!key.starts_with(kDeadLetterAttributePrefix)) writer.Attribute(key, value);
  });
  for (const auto& [key, value] : DeadLetterAttributes(source, publish_time, attempts)) {
    writer.Attribute(key, value);
  }
  writer.End(message.data());
  return writer.Take();
}

}  // namespace

DeadLetterResult SubscriptionState::DeadLetter(MessageSequence sequence, std::int32_t attempts) {
  const auto target = state.topics.find(resource.config.dead_letters->topic);
  if (target == state.topics.end()) return DeadLetterResult::kNoTopic;
  const MessageBatch* batch = Batch(sequence);
  if (batch == nullptr) {
    // One load at a time: RetryDeadLetters tries the others after it.
    const std::optional<MessageSequence> first = machine->FirstPendingDeadLetter();
    if (!first || sequence <= *first) RequestLoad(state, topic, sequence);
    return DeadLetterResult::kPending;
  }
  if (target->second->readers.empty()) ++dead_lettered_unread;
  ReportUnreadDeadLetters(state, *this);
  const MessageSequence copy =
      AppendMessages(state, *target->second,
                     Forwarded(batch->At(sequence), batch->publish_time, resource.name, attempts));
  recent_dead_letters.emplace_back(sequence, target->second->ids.IdOf(copy));
  if (recent_dead_letters.size() > kRecentDeadLettersMax) recent_dead_letters.pop_front();
  return DeadLetterResult::kForwarded;
}

}  // namespace sluice::core

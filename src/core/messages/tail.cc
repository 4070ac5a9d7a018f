// SPDX-License-Identifier: Apache-2.0
// Follows the messages of a topic without consuming them.
#include <algorithm>

#include "core/cold_read.h"
#include "core/messages/lookup.h"
#include "core/messages/machine.h"
#include "core/messages/state.h"
#include "core/messages/topic_messages.h"

namespace sluice::core {
namespace {

// Browsers run the timers of a hidden page once a minute.
constexpr Duration kTailLife = absl::Seconds(90);

// Null: not among the recent messages.
const MessageBatch* FindInTail(const MessageState& s, const TopicState& topic,
                               MessageSequence sequence) {
  const auto* recent = s.tails.Find(topic.incarnation);
  if (recent == nullptr) return nullptr;
  const auto found = std::ranges::partition_point(
      *recent, [sequence](const auto& entry) { return entry.item.last() < sequence; });
  return found != recent->end() && found->item.Contains(sequence) ? &found->item : nullptr;
}

// The first message at or after `from` that is stored or recent; after the end: none.
MessageSequence NextAvailable(const MessageState& s, const TopicState& topic,
                              MessageSequence from) {
  MessageSequence stored = std::max(from, topic.extent.first_kept);
  while (!IsStored(topic, stored))
    stored = topic.lost.NextMissing(topic.released.NextMissing(stored));
  const auto* recent = s.tails.Find(topic.incarnation);
  // The recent messages are consecutive, and end with the last one of the topic.
  return recent == nullptr ? stored : std::min(stored, std::max(from, recent->front().item.first));
}

}  // namespace

StatusOr<TailPage> MessageMachine::Tail(const TopicName& name, std::optional<MessageId> after,
                                        std::size_t count_max, Time now) {
  MessageState& s = *state_;
  s.Observe(now);
  SLUICE_ASSIGN_OR_RETURN(TopicState * topic, FindTopic(s, name));
  topic->tailed_until = s.now + kTailLife;
  const MessageSequence end = topic->extent.end;
  TailPage page;
  page.topic_end = topic->ids.IdOf(end);
  // A position after the end is one in a deleted topic of this name.
  MessageSequence position =
      after && *after <= page.topic_end
          ? topic->ids.SequenceAtOrBefore(*after)
          : NextAvailable(s, *topic, end - std::min<MessageSequence>(end, count_max) + 1) - 1;
  while (position < end && page.messages.size() < count_max) {
    const MessageSequence next = NextAvailable(s, *topic, position + 1);
    page.skipped += next - 1 - position;
    position = next - 1;
    if (next > end) break;
    const MessageBatch* batch = FindInTail(s, *topic, next);
    if (batch == nullptr) batch = s.ledger.FindBatch(topic->incarnation, next);
    if (batch == nullptr) {
      if (!page.messages.empty()) break;
      RequestLoad(s, *topic, next);
      return ColdRead();
    }
    page.messages.push_back({next, *batch, topic->ids.IdOf(next)});
    if (const SubscriptionName* subscription = topic->RedrivenTo(next))
      page.redriven_to.emplace(page.messages.back().id, *subscription);
    position = next;
  }
  page.next_after = topic->ids.IdOf(position);
  page.remaining = end - position;
  return page;
}

}  // namespace sluice::core

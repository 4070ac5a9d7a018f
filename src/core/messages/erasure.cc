// SPDX-License-Identifier: Apache-2.0
// Erases single messages of a topic, even if they are still needed.
#include <algorithm>
#include <map>
#include <set>

#include "core/messages/machine.h"
#include "core/messages/release.h"
#include "core/messages/state.h"
#include "core/messages/topic_messages.h"

namespace sluice::core {
namespace {

// Both lists are only for diagnosis, and cannot lose a single item.
void ForgetRecentUses(MessageState& s, const TopicState& topic, MessageSequence sequence) {
  const auto* tail = s.tails.Find(topic.incarnation);
  if (tail != nullptr && tail->front().item.first <= sequence) s.tails.Erase(topic.incarnation);
  // The response of an endpoint may quote the message.
  const auto is_of_message = [id = topic.ids.IdOf(sequence)](const auto& entry) {
    return entry.item.message == id;
  };
  for (const auto* subscriptions : {&topic.readers, &topic.detached}) {
    for (const auto& [incarnation, sub] : *subscriptions) {
      const auto* failures = s.push_failures.Find(incarnation);
      if (failures != nullptr && std::ranges::any_of(*failures, is_of_message))
        s.push_failures.Erase(incarnation);
    }
  }
}

void EraseMessage(MessageState& s, const TopicMessage& message, RemovalReport* report) {
  RemovalOutcome& outcome = report->outcomes.emplace_back(RemovalOutcome::kNotFound);
  const auto found = s.topics.find(message.topic);
  if (found == s.topics.end()) return;
  TopicState& topic = *found->second;
  const std::optional<MessageSequence> sequence = topic.ids.Find(message.id, topic.extent.end);
  if (!sequence) return;
  ForgetRecentUses(s, topic, *sequence);
  if (!IsStored(topic, *sequence)) return;
  outcome = RemovalOutcome::kRemoved;
  const SequenceRange range{*sequence, *sequence};
  for (const auto& [incarnation, sub] : topic.readers) {
    const std::size_t leased_before = sub->machine->leased_count();
    sub->CountRemoval(RemovalCause::kMessageDeleted, sub->machine->Drop(range));
    report->leased += leased_before - sub->machine->leased_count();
    MarkDue(s, *sub);
  }
  // Seeks, snapshots and a restart all skip released messages. The release must be in the frame of
  // the erasure, or the sweep could copy the message as if it were still needed.
  Release(s, topic, range);
}

void ReportMoves(const MessageState& s, const TopicName& name, const std::set<MessageId>& ids,
                 RemovalReport* report) {
  const auto found = s.topics.find(name);
  if (found == s.topics.end()) return;
  const TopicState& topic = *found->second;
  for (const auto& [sub_name, sub] : s.subscriptions) {
    for (const auto& [sequence, move] : sub->recent_moves) {
      const TopicMessage moved{sub->resource.topic, sub->topic.ids.IdOf(sequence)};
      if (ids.contains(move.other) && topic.ids.Find(move.other, topic.extent.end))
        report->moves.emplace_back(TopicMessage{name, move.other}, moved);
      if (&sub->topic != &topic || !ids.contains(moved.id)) continue;
      // A move does not record its topic, but no two topics give out the same id.
      for (const auto& [other_name, other] : s.topics) {
        if (other->ids.Find(move.other, other->extent.end))
          report->moves.emplace_back(moved, TopicMessage{other_name, move.other});
      }
    }
  }
}

}  // namespace

StatusOr<RemovalReport> MessageMachine::EraseMessages(std::span<const TopicMessage> messages,
                                                      Time now) {
  MessageState& s = *state_;
  s.Observe(now);
  RemovalReport report;
  std::map<TopicName, std::set<MessageId>> ids;
  for (const TopicMessage& message : messages) {
    EraseMessage(s, message, &report);
    ids[message.topic].insert(message.id);
  }
  for (const auto& [topic, of_topic] : ids) ReportMoves(s, topic, of_topic, &report);
  return report;
}

}  // namespace sluice::core

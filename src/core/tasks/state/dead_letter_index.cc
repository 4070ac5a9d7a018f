// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/state/dead_letter_index.h"

#include "sluice/status.h"

namespace sluice::core {

void DeadLetterIndex::UpdateOldest(Incarnation queue, const Letters& letters,
                                   std::optional<Time> oldest_before) {
  std::optional<Time> oldest;
  if (!letters.by_end.empty()) oldest = letters.by_end.begin()->first;
  if (oldest == oldest_before) return;
  if (oldest_before) oldest_.erase({*oldest_before, queue});
  if (oldest) oldest_.insert({*oldest, queue});
}

void DeadLetterIndex::Insert(Incarnation queue, Sequence sequence, const DeadLetterHead& head) {
  Letters& letters = queues_[queue];
  std::optional<Time> before;
  if (!letters.by_end.empty()) before = letters.by_end.begin()->first;
  SLUICE_CHECK(letters.heads.emplace(sequence, head).second, "a task ends once");
  letters.by_end.insert({head.end_time, sequence});
  letters.bytes += head.bytes;
  UpdateOldest(queue, letters, before);
}

void DeadLetterIndex::Erase(Incarnation queue, Sequence sequence) {
  const auto it = queues_.find(queue);
  SLUICE_CHECK(it != queues_.end(), "erased a dead letter of a queue that has none");
  Letters& letters = it->second;
  const auto head = letters.heads.find(sequence);
  SLUICE_CHECK(head != letters.heads.end(), "erased a dead letter that is not there");
  const Time before = letters.by_end.begin()->first;
  letters.by_end.erase({head->second.end_time, sequence});
  letters.bytes -= head->second.bytes;
  letters.heads.erase(head);
  UpdateOldest(queue, letters, before);
  if (letters.heads.empty()) queues_.erase(it);
}

void DeadLetterIndex::EraseQueue(Incarnation queue) {
  const auto it = queues_.find(queue);
  if (it == queues_.end()) return;
  oldest_.erase({it->second.by_end.begin()->first, queue});
  queues_.erase(it);
}

const DeadLetterIndex::Letters* DeadLetterIndex::Find(Incarnation queue) const {
  const auto it = queues_.find(queue);
  return it == queues_.end() ? nullptr : &it->second;
}

std::optional<std::pair<Time, Incarnation>> DeadLetterIndex::Oldest() const {
  if (oldest_.empty()) return std::nullopt;
  return *oldest_.begin();
}

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/state/dead_letter_index.h"

#include "sluice/status.h"

namespace sluice::core {
namespace {

void RankShare(DeadLetterIndex::Letters& letters, const DeadLetterIndex::Share& share) {
  letters.by_count.emplace(-std::ssize(share.by_end), *share.by_end.begin());
  letters.by_bytes.emplace(-static_cast<std::int64_t>(share.bytes), *share.by_end.begin());
}

void UnrankShare(DeadLetterIndex::Letters& letters, const DeadLetterIndex::Share& share) {
  letters.by_count.erase({-std::ssize(share.by_end), *share.by_end.begin()});
  letters.by_bytes.erase({-static_cast<std::int64_t>(share.bytes), *share.by_end.begin()});
}

}  // namespace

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
  Share& share = letters.shares[head.key];
  if (!share.by_end.empty()) UnrankShare(letters, share);
  share.by_end.insert({head.end_time, sequence});
  share.bytes += head.bytes;
  RankShare(letters, share);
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
  Share& share = letters.shares.at(head->second.key);
  UnrankShare(letters, share);
  share.by_end.erase({head->second.end_time, sequence});
  share.bytes -= head->second.bytes;
  if (share.by_end.empty()) {
    letters.shares.erase(head->second.key);
  } else {
    RankShare(letters, share);
  }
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

const DeadLetterHead& DeadLetterIndex::SetCopy(Incarnation queue, Sequence sequence,
                                               CopyState state, Sequence copy) {
  DeadLetterHead& head = queues_.at(queue).heads.at(sequence);
  head.copy = state;
  head.copy_sequence = copy;
  return head;
}

std::uint64_t DeadLetterIndex::CountOfKey(Incarnation queue, const std::string& key) const {
  const Letters* const letters = Find(queue);
  if (letters == nullptr) return 0;
  const auto share = letters->shares.find(key);
  return share == letters->shares.end() ? 0 : share->second.by_end.size();
}

std::optional<std::pair<Time, Incarnation>> DeadLetterIndex::Oldest() const {
  if (oldest_.empty()) return std::nullopt;
  return *oldest_.begin();
}

std::optional<Sequence> DeadLetterIndex::FindExcess(Incarnation queue,
                                                    const TaskLimits& limits) const {
  const Letters* letters = Find(queue);
  if (letters == nullptr) return std::nullopt;
  // Bytes come first, because an eviction for them also lowers the count.
  const bool exceeds_bytes = letters->bytes > limits.dead_letter_bytes_max;
  if (!exceeds_bytes && letters->heads.size() <= limits.dead_letters_max) return std::nullopt;
  const auto& [use, oldest] = *(exceeds_bytes ? letters->by_bytes : letters->by_count).begin();
  return oldest.second;
}

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The dead letters of all queues by sequence, by end time and by key. Only their heads are in
// memory.
//
// Threading: one thread. Failure: a broken precondition ends the process.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "core/tasks/model.h"
#include "core/tasks/types.h"
#include "sluice/time.h"

namespace sluice::core {

class DeadLetterIndex {
 public:
  using Key = std::pair<Time, Sequence>;  // by end time
  /// The letters of one task key.
  struct Share {
    absl::btree_set<Key> by_end;
    std::uint64_t bytes = 0;
  };
  /// The negated use of each share, with its oldest letter: the letter to evict is first.
  using Ranking = absl::btree_set<std::pair<std::int64_t, Key>>;
  struct Letters {
    absl::btree_map<Sequence, DeadLetterHead> heads;
    absl::btree_set<Key> by_end;
    std::uint64_t bytes = 0;
    absl::flat_hash_map<std::string, Share> shares;
    Ranking by_count;
    Ranking by_bytes;
  };

  void Insert(Incarnation queue, Sequence sequence, const DeadLetterHead& head);
  void Erase(Incarnation queue, Sequence sequence);
  void EraseQueue(Incarnation queue);
  /// Requires: the letter exists.
  const DeadLetterHead& SetCopy(Incarnation queue, Sequence sequence, CopyState state,
                                Sequence copy);

  /// Null when the queue has none.
  [[nodiscard]] const Letters* Find(Incarnation queue) const;
  [[nodiscard]] std::uint64_t CountOfKey(Incarnation queue, const std::string& key) const;
  /// The end time and the queue of the oldest letter.
  [[nodiscard]] std::optional<std::pair<Time, Incarnation>> Oldest() const;
  /// If the queue exceeds a limit, the oldest letter of the keys that use most of it.
  [[nodiscard]] std::optional<Sequence> FindExcess(Incarnation queue,
                                                   const TaskLimits& limits) const;

  DeadLetterStats stats;

 private:
  /// To be called after a change of `letters`, with the end of its oldest letter before.
  void UpdateOldest(Incarnation queue, const Letters& letters, std::optional<Time> oldest_before);

  absl::flat_hash_map<Incarnation, Letters> queues_;
  absl::btree_set<std::pair<Time, Incarnation>> oldest_;  // the oldest letter of each queue
};

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Indexes the dead letters of all queues by sequence, by end time and by task key. Only the summary
// of each dead letter (its DeadLetterHead) is in memory.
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
  using Key = std::pair<Time, Sequence>;  // sorts dead letters by end time
  /// The dead letters that have the same task key.
  struct Share {
    absl::btree_set<Key> by_end;
    std::uint64_t bytes = 0;
  };
  /// Orders the shares for eviction, largest first. Each element holds a share's count or size,
  /// negated to get that order, and the share's oldest dead letter. The first element therefore
  /// names the dead letter to evict.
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

  /// Returns null if the queue has no dead letters.
  [[nodiscard]] const Letters* Find(Incarnation queue) const;
  [[nodiscard]] std::uint64_t CountOfKey(Incarnation queue, const std::string& key) const;
  /// Returns the end time and the queue of the oldest dead letter on the server.
  [[nodiscard]] std::optional<std::pair<Time, Incarnation>> Oldest() const;
  /// Returns the dead letter to evict if the queue exceeds a limit. That is the oldest dead letter
  /// of the key that uses the most of this limit.
  [[nodiscard]] std::optional<Sequence> FindExcess(Incarnation queue,
                                                   const TaskLimits& limits) const;

  DeadLetterStats stats;

 private:
  /// Updates `oldest_` after a change to `letters`. `oldest_before` is the end time of the queue's
  /// oldest dead letter before that change.
  void UpdateOldest(Incarnation queue, const Letters& letters, std::optional<Time> oldest_before);

  absl::flat_hash_map<Incarnation, Letters> queues_;
  absl::btree_set<std::pair<Time, Incarnation>> oldest_;  // the oldest letter of each queue
};

}  // namespace sluice::core

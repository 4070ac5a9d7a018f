// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks that a queue never stands still (docs/reference/keys.md): if a task is due, and a token
// and a slot are free for it, the queue starts an attempt within a second.
//
// The check knows only the stored tasks and what the receivers have seen, and never asks the
// scheduler why it waits. Every queue of the simulation has a rate of at least ten, so it has a
// token after a second without an attempt. A host's throttle and the simulation's limits on the
// rate of a key also allow an attempt each second. That leaves four excuses: the queue is paused,
// the reserve is reached, the key is at its concurrency limit, or the key is throttled.

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sim/isolation/service.h"
#include "sim/isolation/world.h"

namespace sluice::sim::isolation {

class ProgressCheck {
 public:
  ProgressCheck(const World& world, Service& service);

  /// Call it for each item, in the order of their numbers.
  void Created(std::size_t receiver, int key);
  void Started(std::size_t item, Duration now);
  void Ended(std::size_t item, const Response& response, Duration now);
  void Applied(const Operation& operation, Duration now);

  /// Judges the time up to `now`. Call it before anything happens at that time.
  void Check(Duration now);

  /// Describes the first violation, or is empty.
  [[nodiscard]] const std::string& failure() const { return failure_; }

 private:
  struct Key {
    std::size_t receiver = 0;
    int open = 0;
    Duration free_at;  // the end of its last attempt, and of any throttling after it
    bool has_failed = false;
  };
  struct QueueState {
    Queue settings;
    int open = 0;
    bool is_paused = false;
    Duration busy_until;  // its last attempt, or the end of an excuse for all its tasks
    Duration checked_at;
  };

  void Count(Key& key, int change);
  [[nodiscard]] bool IsReserveReached(const QueueState& queue) const;
  [[nodiscard]] bool IsAtLimit(const QueueState& queue, const Key& key, bool is_ordered) const;

  const World& world_;
  Service& service_;
  std::vector<QueueState> queues_;
  std::vector<Key> keys_;
  absl::flat_hash_map<std::pair<std::size_t, int>, std::size_t> key_indexes_;
  std::vector<std::size_t> key_of_item_;
  int open_ = 0;
  std::size_t bytes_ = 0;
  std::string failure_;
};

}  // namespace sluice::sim::isolation

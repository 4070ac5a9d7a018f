// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides which queue is looked at next: a timer for each queue, and a round robin of the queues
// that have something to do now. Ten thousand idle queues cost nothing, and a busy one cannot
// starve the others. It does not know what is done with a queue.
//
// Threading: one thread.

#include <deque>
#include <optional>
#include <utility>

#include "absl/container/btree_set.h"
#include "core/tasks/model.h"
#include "sluice/time.h"

namespace sluice::core {

/// The scheduler's part of a queue.
struct SchedulerEntry {
  Time timer = absl::InfiniteFuture();
  bool is_waiting = false;  // ready or blocked
};

class QueueScheduler {
 public:
  /// Sets the only timer of a queue; InfiniteFuture: none.
  void SetTimer(Incarnation queue, SchedulerEntry* entry, Time at);
  /// The queue with the earliest timer, if that is due by `now`. Equal times go by incarnation.
  [[nodiscard]] std::optional<Incarnation> FirstDueTimer(Time now) const;
  [[nodiscard]] Time next_timer() const;

  /// Puts a queue behind all other ready ones, unless it is ready or blocked already.
  void AddReady(Incarnation queue, SchedulerEntry* entry);
  [[nodiscard]] bool has_ready() const { return !ready_.empty(); }
  /// Requires: has_ready(). The caller clears the queue's `is_waiting`.
  Incarnation TakeReady();

  /// Sets a queue aside that has a due task, but no capacity for another attempt.
  void AddBlocked(Incarnation queue, SchedulerEntry* entry);
  /// Makes the blocked queues ready for which `has_capacity(queue)` holds.
  template <typename HasCapacity>
  void Unblock(const HasCapacity& has_capacity) {
    std::erase_if(blocked_, [&](Incarnation queue) {
      if (!has_capacity(queue)) return false;
      ready_.push_back(queue);
      return true;
    });
  }

  /// For a queue that is being deleted.
  void Remove(Incarnation queue, const SchedulerEntry& entry);

  /// Whether the queue has the timer and the place that `entry` states. Slow.
  [[nodiscard]] bool Matches(Incarnation queue, const SchedulerEntry& entry) const;

 private:
  absl::btree_set<std::pair<Time, Incarnation>> timers_;
  // A queue is at most once in the two together.
  std::deque<Incarnation> ready_;
  std::deque<Incarnation> blocked_;
};

}  // namespace sluice::core

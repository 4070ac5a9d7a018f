// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides which queue the machine looks at next. It keeps a timer for each queue, and a round robin
// of the queues that have work now. Ten thousand idle queues therefore cost nothing, and a busy
// queue cannot starve the others. The scheduler knows nothing about the work itself.
//
// Threading: one thread.

#include <deque>
#include <optional>
#include <utility>

#include "absl/container/btree_set.h"
#include "core/tasks/model.h"
#include "sluice/time.h"

namespace sluice::core {

/// The scheduler's state for one queue, which is kept in the queue's QueueRuntime.
struct SchedulerEntry {
  Time timer = absl::InfiniteFuture();
  bool is_waiting = false;  // whether the queue is in the ready list or the blocked list
};

class QueueScheduler {
 public:
  /// Sets a queue's timer, replacing any earlier timer. InfiniteFuture cancels the timer.
  void SetTimer(Incarnation queue, SchedulerEntry* entry, Time at);
  /// Returns the queue with the earliest timer, if that timer is due by `now`. Among equal timers,
  /// the lowest incarnation comes first.
  [[nodiscard]] std::optional<Incarnation> FirstDueTimer(Time now) const;
  [[nodiscard]] Time next_timer() const;

  /// Appends a queue to the ready list, unless it is already ready or blocked.
  void AddReady(Incarnation queue, SchedulerEntry* entry);
  [[nodiscard]] bool has_ready() const { return !ready_.empty(); }
  /// Removes and returns the first ready queue. The caller must clear the queue's `is_waiting`.
  /// Requires: has_ready().
  Incarnation TakeReady();

  /// Adds a queue to the blocked list, because it has a due task but no capacity for an attempt.
  void AddBlocked(Incarnation queue, SchedulerEntry* entry);
  /// Notes that blocked queues may be able to send. Thousands of attempts can end together, and the
  /// blocked list is then walked only once for all of them.
  void NoteFreedCapacity() { has_freed_capacity_ = !blocked_.empty(); }
  [[nodiscard]] bool has_freed_capacity() const { return has_freed_capacity_; }
  /// Returns has_freed_capacity() and resets it.
  bool TakeFreedCapacity() { return std::exchange(has_freed_capacity_, false); }
  /// Moves each blocked queue for which `has_capacity(queue)` is true to the ready list.
  template <typename HasCapacity>
  void Unblock(const HasCapacity& has_capacity) {
    std::erase_if(blocked_, [&](Incarnation queue) {
      if (!has_capacity(queue)) return false;
      ready_.push_back(queue);
      return true;
    });
  }

  /// Removes a queue that is being deleted from the timers and from both lists.
  void Remove(Incarnation queue, const SchedulerEntry& entry);

  /// Returns whether the scheduler's timers and lists agree with `entry`. This is slow, and only
  /// meant for checking invariants.
  [[nodiscard]] bool Matches(Incarnation queue, const SchedulerEntry& entry) const;

 private:
  absl::btree_set<std::pair<Time, Incarnation>> timers_;
  // A queue appears at most once in these two lists together.
  std::deque<Incarnation> ready_;
  std::deque<Incarnation> blocked_;
  bool has_freed_capacity_ = false;
};

}  // namespace sluice::core

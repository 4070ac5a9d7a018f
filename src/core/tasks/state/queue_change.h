// SPDX-License-Identifier: Apache-2.0
#pragma once

// QueueChange is the only way to change a queue. The catalogue hands out const queues, and a
// QueueChange makes one of them mutable for a scope. When the scope ends, it stores the queue's
// counters if they have changed, and sets the queue's timer. A function that takes a
// `QueueRuntime&` therefore always runs within a change, and need not store the counters or set the
// timer itself.
//
// A QueueChange writes nothing if the queue has not changed, so a command may create one before it
// has finished its reads.
//
// Threading: one thread. Ownership: the queue must outlive the change. Changes may nest.

#include "core/tasks/state/state.h"

namespace sluice::core {

class QueueChange {
 public:
  QueueChange(MachineState& state, const QueueRuntime& queue)
      : state_(state), queue_(Catalogue::Mutable(queue)) {}
  QueueChange(const QueueChange&) = delete;
  QueueChange& operator=(const QueueChange&) = delete;
  ~QueueChange();

  QueueRuntime& operator*() const { return queue_; }
  QueueRuntime* operator->() const { return &queue_; }

 private:
  MachineState& state_;
  QueueRuntime& queue_;
};

/// Recomputes the timer of a queue. Call it after changing something outside the queue that the
/// timer depends on.
inline void Reconsider(MachineState& state, const QueueRuntime& queue) {
  const QueueChange nothing(state, queue);
}

/// Returns the counters of a queue, with the lower bounds `body_floor` and `schedule_floor` brought
/// up to date.
[[nodiscard]] QueueCounters CurrentCounters(const QueueRuntime& queue);

/// Returns when the queue may send its next task, provided that the server has capacity.
[[nodiscard]] Time NextDispatch(const MachineState& state, const QueueRuntime& queue);

/// Returns when the queue next needs attention, either to send a task or for maintenance.
[[nodiscard]] Time NextTimer(const MachineState& state, const QueueRuntime& queue);

}  // namespace sluice::core

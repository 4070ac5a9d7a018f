// SPDX-License-Identifier: Apache-2.0
#pragma once

// The only way to change a queue. The catalogue hands out queues as constants, and a QueueChange
// makes one mutable for a scope. At the end of the scope, it stores the queue's counters if they
// differ, and sets the queue's timer. A function that takes a `QueueRuntime&` therefore always runs
// within a change, and does neither.
//
// A change that has changed nothing writes nothing, so a command may begin one before its reads.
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

/// Sets the timer of a queue again, after a change of something else that it depends on.
inline void Reconsider(MachineState& state, const QueueRuntime& queue) {
  const QueueChange nothing(state, queue);
}

/// The counters of a queue, with their lower bounds brought up to date.
[[nodiscard]] QueueCounters CurrentCounters(const QueueRuntime& queue);

/// When the queue may send its next task if the server has capacity.
[[nodiscard]] Time NextDispatch(const MachineState& state, const QueueRuntime& queue);

/// When the queue must be looked at next.
[[nodiscard]] Time NextTimer(const MachineState& state, const QueueRuntime& queue);

}  // namespace sluice::core

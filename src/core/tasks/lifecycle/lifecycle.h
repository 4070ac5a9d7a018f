// SPDX-License-Identifier: Apache-2.0
#pragma once

// The transitions of a task: created, in flight, rescheduled, ended. Each one updates the ledger,
// the window, the tasks in flight and the counters together. Other files decide when it happens.
// The task's flow must be in memory (QueueFlows::Load).
//
// Threading: one thread. Failure: a broken precondition ends the process.

#include <memory>

#include "core/tasks/flows/task_key.h"
#include "core/tasks/state/state.h"

namespace sluice::core {

/// Adds a new task to the queue, without its name.
void AddTask(MachineState& state, QueueRuntime& queue, const TaskKey& key,
             std::shared_ptr<TaskBody> body);

/// Starts an attempt of a live task. `task` is as stored. Without an admission, the attempt is
/// forced (RunTask), which also sets the schedule time to `now`. Returns the task as of the start
/// of this attempt.
Task BeginAttempt(MachineState& state, QueueRuntime& queue, const Task& task,
                  std::optional<Admission> admission, Time now);

/// Puts a task whose last open attempt failed back into the schedule, at `progress.schedule_time`.
void ScheduleRetry(MachineState& state, QueueRuntime& queue, const Task& before,
                   const TaskProgress& progress);

/// Changes the schedule time of a task that is not in flight.
void Reschedule(MachineState& state, QueueRuntime& queue, const Task& task, Time schedule_time);

/// Ends a live task. A name that the user chose stays reserved for the queue's tombstone_ttl from
/// `now`. Outcomes of open attempts will be ignored.
void EndTask(MachineState& state, QueueRuntime& queue, const Task& task, TaskEnd end, Time now);

/// The key of a task in the schedule of its flow.
[[nodiscard]] inline ScheduleKey KeyOf(const Task& task) {
  return ScheduleEntry(*task.body, task.progress.schedule_time);
}

/// If the task is the copy of a dead letter, records its state there. A retry of the key then does
/// not send both.
void NoteCopyState(MachineState& state, Incarnation queue, std::string_view task_id,
                   Sequence sequence, CopyState copy);

}  // namespace sluice::core

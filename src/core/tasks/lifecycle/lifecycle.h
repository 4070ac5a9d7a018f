// SPDX-License-Identifier: Apache-2.0
#pragma once

// Carries out the transitions of a task: it is created, sent, rescheduled, and ended. Each function
// updates the ledger, the part of the schedule that is in memory, the tasks in flight and the
// counters together. Other files decide when a transition happens. The task's flow, which is the
// tasks of its key, must be in memory (see QueueFlows::Load).
//
// Threading: one thread. Failure: a broken precondition ends the process.

#include <memory>

#include "core/tasks/flows/task_key.h"
#include "core/tasks/state/state.h"

namespace sluice::core {

/// Adds a new task to the queue. The caller adds the task's name to the name index if necessary.
void AddTask(MachineState& state, QueueRuntime& queue, const TaskKey& key,
             std::shared_ptr<TaskBody> body);

/// Starts an attempt of a live task, and returns the task with its updated progress. `task` must be
/// the task as it is stored. If `admission` is unset, the attempt is forced by RunTask, which also
/// sets the schedule time to `now`.
Task BeginAttempt(MachineState& state, QueueRuntime& queue, const Task& task,
                  std::optional<Admission> admission, Time now);

/// Puts a task back into the schedule, at `progress.schedule_time`. Call it when the task's last
/// open attempt has failed.
void ScheduleRetry(MachineState& state, QueueRuntime& queue, const Task& before,
                   const TaskProgress& progress);

/// Changes the schedule time of a task that is not in flight.
void Reschedule(MachineState& state, QueueRuntime& queue, const Task& task, Time schedule_time);

/// Ends a live task. If the user chose its name, the name stays reserved for the queue's
/// tombstone_ttl from `now`. The outcomes of the task's attempts in flight will be ignored.
void EndTask(MachineState& state, QueueRuntime& queue, const Task& task, TaskEnd end, Time now);

/// Returns the position of a task in the schedule of its flow.
[[nodiscard]] inline ScheduleKey KeyOf(const Task& task) {
  return ScheduleEntry(*task.body, task.progress.schedule_time);
}

/// If the task is a copy of a dead letter, records the state of the copy in that dead letter. This
/// avoids a duplicate if an operator later retries all tasks of the key: the receiver could
/// otherwise get both the copy and the dead letter.
void NoteCopyState(MachineState& state, Incarnation queue, std::string_view task_id,
                   Sequence sequence, CopyState copy);

}  // namespace sluice::core

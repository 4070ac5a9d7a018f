// SPDX-License-Identifier: Apache-2.0
#pragma once

// The commands on tasks, which machine.h documents. Each command does all of its reads before it
// changes anything, so that the engine can run it again once a missing record has been read from
// disk (a "cold read"; see ledger.h).
//
// Threading: one thread.

#include <optional>

#include "core/tasks/flows/task_key.h"
#include "core/tasks/names/task_lookup.h"
#include "core/tasks/state/state.h"

namespace sluice::core {

/// Everything that is decided about a new task before any state changes.
struct TaskPlan {
  Time schedule_time;
  std::optional<RetryConfig> retry;
  Duration dispatch_deadline;
  FreeName name;
  TaskKey key;
};
/// Does the reads and checks for a new task, without creating it.
/// Errors: the same as for TaskMachine::CreateTask.
StatusOr<TaskPlan> PlanTask(MachineState& state, QueueRuntime& queue, const NewTask& task,
                            Time now);
/// Creates the task that PlanTask has planned. This cannot fail.
Task AddPlanned(MachineState& state, QueueRuntime& queue, TaskPlan plan, HttpRequest request,
                Time now);

/// Moves from `task` only on success, so that the caller can try again after a cold read.
StatusOr<Task> CreateTask(MachineState& state, const QueueName& name, NewTask& task, Time now);
StatusOr<Task> GetTask(const MachineState& state, const TaskName& name, Time now);
Status DeleteTask(MachineState& state, const TaskName& name, Time now);
Status ExpediteTask(MachineState& state, const TaskName& name, Time now);
StatusOr<Task> RunTask(MachineState& state, const TaskName& name, Time now);
StatusOr<TaskListing> BeginListing(const MachineState& state, const QueueName& name, Time now);

}  // namespace sluice::core

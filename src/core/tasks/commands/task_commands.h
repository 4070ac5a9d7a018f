// SPDX-License-Identifier: Apache-2.0
#pragma once

// Commands on tasks. Each one reads before it changes anything, so that it can be repeated after a
// cold read. Contracts: machine.h.
//
// Threading: one thread.

#include <optional>

#include "core/tasks/flows/task_key.h"
#include "core/tasks/names/task_lookup.h"
#include "core/tasks/state/state.h"

namespace sluice::core {

/// What is decided about a new task before anything is changed.
struct TaskPlan {
  Time schedule_time;
  std::optional<RetryConfig> retry;
  Duration dispatch_deadline;
  FreeName name;
  TaskKey key;
};
/// Errors: as CreateTask.
StatusOr<TaskPlan> PlanTask(MachineState& state, QueueRuntime& queue, const NewTask& task,
                            Time now);
/// Adds a planned task. Cannot fail.
Task AddPlanned(MachineState& state, QueueRuntime& queue, TaskPlan plan, HttpRequest request,
                Time now);

/// `task` is moved from on success only.
StatusOr<Task> CreateTask(MachineState& state, const QueueName& name, NewTask& task, Time now);
StatusOr<Task> GetTask(const MachineState& state, const TaskName& name, Time now);
Status DeleteTask(MachineState& state, const TaskName& name, Time now);
Status ExpediteTask(MachineState& state, const TaskName& name, Time now);
StatusOr<Task> RunTask(MachineState& state, const TaskName& name, Time now);
StatusOr<TaskListing> BeginListing(const MachineState& state, const QueueName& name, Time now);

}  // namespace sluice::core

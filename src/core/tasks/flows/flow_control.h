// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides whether a queue uses flow control, and which flow a new task joins.
//
// Threading: one thread.

#include "core/tasks/flows/task_key.h"
#include "core/tasks/state/state.h"

namespace sluice::core {

/// Checks the options in the header overrides of a created or updated queue, and marks them as
/// active in `queue`. `before` has the overrides before the update.
/// Errors: INVALID_ARGUMENT; FAILED_PRECONDITION if the cluster's format cannot store them.
Status ActivateOptions(const MachineState& state, const QueueTargets& before, Queue* queue);

/// The options that apply to a stored queue.
[[nodiscard]] QueueOptions ActiveOptions(const MachineState& state, const Queue& queue);

/// Replaces the settings of a queue, and updates its flows.
void ReplaceSettings(MachineState& state, QueueRuntime& queue, Queue changed);

/// Empty if the queue uses the keys of its tasks.
[[nodiscard]] std::string_view WhyKeysAreIgnored(const MachineState& state,
                                                 const QueueRuntime& queue);

/// Requires: the queue does not take turns yet.
void BeginTurns(MachineState& state, QueueRuntime& queue);

/// Finds the key of a new task and loads its flow. Writes nothing.
/// Errors: INVALID_ARGUMENT for the task's headers; ColdRead().
StatusOr<TaskKey> PlanKey(MachineState& state, QueueRuntime& queue, const HttpRequest& request);

/// The same for a dead letter. Its headers may be invalid if they were ordinary ones when the task
/// was created, and it then gets the key of its destination. Errors: ColdRead().
StatusOr<TaskKey> PlanRedriveKey(MachineState& state, QueueRuntime& queue,
                                 const HttpRequest& request);

/// Returns the flow for a planned key, and records it in the task, which must then be added.
Flow& JoinFlow(MachineState& state, QueueRuntime& queue, const TaskKey& key, TaskBody* task);

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides whether a queue uses flow control, and which flow a new task joins. A flow is the tasks
// of one key, and flow control paces each flow separately.
//
// Threading: one thread.

#include "core/tasks/flows/task_key.h"
#include "core/tasks/state/state.h"

namespace sluice::core {

/// Checks Sluice's own headers among the new `overrides` of a queue, which had `before`.
/// Errors: INVALID_ARGUMENT.
Status CheckOptionHeaders(const QueueName& queue, const std::vector<Header>& overrides,
                          const std::vector<Header>& before);

/// Checks the options in the header overrides of a created or updated queue, and marks them as
/// active in `queue`. `before` has the overrides from before the update.
/// Errors: INVALID_ARGUMENT for invalid options. FAILED_PRECONDITION if they turn flow control off
/// while keys have settings.
Status ActivateOptions(const MachineState& state, const QueueTargets& before, Queue* queue);

/// Returns the options that are in effect for a stored queue.
[[nodiscard]] QueueOptions ActiveOptions(const MachineState& state, const Queue& queue);

/// A flow takes its order from the queue only while it is empty, because the order decides how its
/// schedule is stored.
/// Errors: FAILED_PRECONDITION if `changed` turns order on while the queue may have unordered
/// tasks.
Status CheckOrderCanBegin(const MachineState& state, const QueueRuntime& queue,
                          const Queue& changed);

/// Replaces the settings of a queue, and updates its flows.
void ReplaceSettings(MachineState& state, QueueRuntime& queue, Queue changed);

/// Returns the reason why the queue ignores the keys of its tasks, or an empty text if it uses
/// them.
[[nodiscard]] std::string_view WhyKeysAreIgnored(const MachineState& state,
                                                 const QueueRuntime& queue);

/// Switches the queue permanently from a single schedule to several flows that take turns
/// (flow_turns.h).
/// Requires: the queue does not take turns yet.
void BeginTurns(MachineState& state, QueueRuntime& queue);

/// Finds the key of a new task and loads its flow, without writing anything.
/// Errors: INVALID_ARGUMENT for the task's headers, and ColdRead() if the flow must be read first.
StatusOr<TaskKey> PlanKey(MachineState& state, QueueRuntime& queue, const HttpRequest& request);

/// Finds the key of a dead letter that is being redriven, and loads its flow. Unlike PlanKey, it
/// accepts invalid headers, because the queue may have ignored them when the task was created. The
/// key of such a task is its destination host.
/// Errors: ColdRead().
StatusOr<TaskKey> PlanRedriveKey(MachineState& state, QueueRuntime& queue,
                                 const HttpRequest& request);

/// Returns the flow that a new task joins, and records that flow in the task. `key` must come from
/// PlanKey. The caller must then add the task.
Flow& JoinFlow(MachineState& state, QueueRuntime& queue, const TaskKey& key, TaskBody* task);

}  // namespace sluice::core

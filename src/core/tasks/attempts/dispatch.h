// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides which task is sent next. Queues are served round robin, one task at a time. Within a
// queue, the flows (the tasks that share a key) take turns; see flows/flow_turns.h. Within a flow,
// tasks go by schedule time, then by creation.
//
// Each dispatch takes a token from the queue's bucket, and counts against the queue's concurrency
// limit and the server's capacity. Besides dispatching, Advance does all other work that is
// triggered by time.
//
// Threading: one thread.

#include <span>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Lets the next Advance wake the queues that were waiting for server capacity and can now send.
/// Call it after each attempt ends. `before` is what the capacity allowed before the attempt ended.
void UnblockQueues(MachineState& state, Capacity::Openings before);

/// Evicts flows from memory until the rest fit into their cache (see TaskMachine::EvictFlows).
void EvictFlows(MachineState& state);

/// Does the work that is due at `now`: it starts attempts, ends expired tasks, and requests loads
/// (see TaskMachine::Advance).
void Advance(MachineState& state, Time now);
[[nodiscard]] Time NextDeadline(const MachineState& state);

void WindowLoaded(MachineState& state, QueueRuntime& queue, const LoadWindow& request,
                  std::span<const ScheduleKey> entries, bool is_complete);
void TasksLoaded(MachineState& state, QueueRuntime& queue, const LoadTasks& request);

}  // namespace sluice::core

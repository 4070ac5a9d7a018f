// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides which task is sent next: a round robin of the queues, one task at a time; within a queue
// a round robin of its flows (flow_turns.h); within a flow by schedule time, then by creation. Each
// dispatch takes a token and counts against the queue's concurrency and the server's capacity.
// Advance also runs everything else that is due by time.
//
// Threading: one thread.

#include <span>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Makes queues ready again that were blocked by the server's capacity. To be called after the end
/// of each attempt. `allowed_probes`: the server did so before that end.
void UnblockQueues(MachineState& state, bool allowed_probes);

/// See TaskMachine::EvictFlows.
void EvictFlows(MachineState& state);

/// See TaskMachine::Advance.
void Advance(MachineState& state, Time now);
[[nodiscard]] Time NextDeadline(const MachineState& state);

void WindowLoaded(MachineState& state, QueueRuntime& queue, const LoadWindow& request,
                  std::span<const ScheduleKey> entries, bool is_complete);
void TasksLoaded(MachineState& state, QueueRuntime& queue, const LoadTasks& request);

}  // namespace sluice::core

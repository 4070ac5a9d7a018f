// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps the line of a host (HostLine in flow.h). A key without a recent success has not shown that
// it works, so its host stands for it: the key waits in the host's line, and the whole line takes
// one turn. A host with a million new keys thus leaves the other keys and hosts at least half of
// the rate.
//
// A flow is in a line only while it has a due task that its own limits allow. A line has a turn as
// long as it has flows, and only the host's throttle puts that turn into the future. So a flow in a
// line never depends on a timer of its own, and need not be in memory.
//
// Threading: one thread. Ownership: a line is erased when its last flow leaves.

#include <memory>
#include <optional>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Returns whether the host has a line, or the queue has so few that another costs little memory.
[[nodiscard]] bool HasRoomForLine(const QueueRuntime& queue, const Destination& host);

/// Moves a flow into the line of `host`. The flow's next task has been due since `due`.
void JoinLine(MachineState& state, QueueRuntime& queue, Flow& flow,
              const std::shared_ptr<Destination>& host, Time due);

/// Takes a flow out of its line, if it is in one. The caller must then give it a turn.
void LeaveLine(MachineState& state, QueueRuntime& queue, Flow& flow);

/// Takes a flow out of its line because it sends a task that has been due since `due`, and uses up
/// the line's turn. UpdateLineOf must follow once the attempt has begun.
void UseTurnOfLine(Flow& flow, Time due);

/// Updates the turn of the host's line, if it has one. Call it after every change of the host.
void UpdateLineOf(MachineState& state, QueueRuntime& queue, const Destination& host);
void UpdateAllLines(MachineState& state, QueueRuntime& queue);

/// Requests more of the line's stored turns if few are in memory, or erases the line if it has
/// turned out to be empty.
void PrefetchLine(MachineState& state, QueueRuntime& queue, HostLine& line);

/// Returns the flow that sends at the line's next turn, or null if that flow is on disk. Returns
/// nothing while the line reads which flow is next.
[[nodiscard]] std::optional<Flow*> NextInLine(const HostLine& line);

/// Ends all lines, as a restart does. Their flows are then due in the class kUntried.
void DissolveLines(QueueRuntime& queue);

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Admission control: decides whether a flow (the tasks of one key; see flow.h) may send when its
// turn has come. A flow without a recent success first has to pass through the line of its host
// (host_line.h). Any flow must also be allowed to use the free slots, the last of which are mostly
// reserved for receivers that respond (core/sharing.h). If it is not, the flow or its line moves to
// a priority class that is skipped until the decision can have changed.
//
// Threading: one thread.

#include <optional>

#include "core/sharing.h"
#include "core/tasks/state/state.h"

namespace sluice::core {

/// Returns the limits that the flows of a queue share.
[[nodiscard]] Capacities CapacitiesOf(const MachineState& state, const QueueRuntime& queue);

/// Returns whether the server has capacity for another attempt of this queue, whichever flow is
/// next.
[[nodiscard]] bool HasCapacity(const MachineState& state, const QueueRuntime& queue);

/// Admits a task without checking any limit, as RunTask requires.
[[nodiscard]] Admission ForceAdmission(MachineState& state, const QueueRuntime& queue,
                                       const Flow& flow, const TaskBody& task);

/// Admits the first task of a flow. If the task may not be sent, this makes the flow wait and
/// returns nothing. The caller must then not call UpdateFlow, which would end that wait.
/// Requires: HasCapacity is true, and the queue has a free slot.
[[nodiscard]] std::optional<Admission> Admit(MachineState& state, QueueRuntime& queue, Flow& flow,
                                             const Task& task);

/// Puts a flow that has just got its only task into the line of the task's host, if it would have
/// to go there at its turn. The flow's first stored turn is then already in the line, so a large
/// backlog need not be read and written again to sort it. UpdateFlow must follow.
void JoinLineEarly(MachineState& state, QueueRuntime& queue, Flow& flow, const TaskBody& task);

}  // namespace sluice::core

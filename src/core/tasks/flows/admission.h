// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides whether a flow whose turn has come may send, by the rule of core/sharing.h and the health
// of its task's destination. A flow that may not is set aside until that can have changed.
//
// Threading: one thread.

#include <optional>

#include "core/sharing.h"
#include "core/tasks/state/state.h"

namespace sluice::core {

/// The limits that the flows of a queue share.
[[nodiscard]] Capacities CapacitiesOf(const MachineState& state, const QueueRuntime& queue);

/// Whether the server has capacity for another attempt of this queue, whichever flow is next.
[[nodiscard]] bool HasCapacity(const MachineState& state, const QueueRuntime& queue);

/// The admission of a task that RunTask sends whatever the limits.
[[nodiscard]] Admission ForceAdmission(MachineState& state, const QueueRuntime& queue,
                                       const Flow& flow, const TaskBody& task);

/// Admits the first task of a flow, or sets the flow aside. UpdateFlow would undo the latter.
/// Requires: HasCapacity, and a free slot in the queue.
[[nodiscard]] std::optional<Admission> Admit(MachineState& state, QueueRuntime& queue, Flow& flow,
                                             const Task& task);

/// Lets the next flow that waits for the destination try again as soon as its throttle allows.
void WakeDestination(QueueRuntime& queue, const std::shared_ptr<Destination>& destination,
                     Time earliest);

/// Returns a waiting flow of each destination that is due to its class.
void ReleaseWaitingFlows(QueueRuntime& queue, Time now);

}  // namespace sluice::core

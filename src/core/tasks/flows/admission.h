// SPDX-License-Identifier: Apache-2.0
#pragma once

// Admission control: decides whether a flow whose turn has come may send. The decision depends on
// the reserve of slots (core/sharing.h) and on the health of the task's destination. A flow that
// may not send is moved to a place where it waits until the answer can have changed.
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

/// Schedules the release of the next flow that waits for the destination. The release happens at
/// `earliest`, or later if the destination's throttle requires it.
void WakeDestination(QueueRuntime& queue, const std::shared_ptr<Destination>& destination,
                     Time earliest);

/// For each destination whose release is due, moves one waiting flow back to a ready queue.
void ReleaseWaitingFlows(QueueRuntime& queue, Time now);

}  // namespace sluice::core

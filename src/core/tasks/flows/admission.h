// SPDX-License-Identifier: Apache-2.0
#pragma once

// Admission control: decides whether a flow (the tasks of one key; see flow.h) may send when its
// turn has come. The decision depends on whether the flow may use the last free slots, which are
// mostly reserved for receivers that respond (core/sharing.h). It also depends on the health of the
// task's destination, the host that it goes to. If a flow may not send, it moves to a wait list of
// its destination, to another priority class, or to a later turn. It is not examined again until
// the decision can have changed.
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

/// Schedules the destination's next "release". At a release, one flow leaves the destination's wait
/// lists and gets another chance to send. The release happens at `earliest`, or later if the
/// destination's throttle requires it.
void WakeDestination(QueueRuntime& queue, const std::shared_ptr<Destination>& destination,
                     Time earliest);

/// For each destination whose release is due, moves one waiting flow back to a ready queue.
void ReleaseWaitingFlows(QueueRuntime& queue, Time now);

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Requests the records that a queue needs for its next attempts: flows and tasks. Each request
// covers several attempts, so that a backlog on disk does not cost one round trip to the readers
// for each.
//
// Threading: one thread.

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Loads the flows of the next stored turns, and requests those that are cold. If the earliest
/// of them is cold, the queue waits for it.
void PrefetchFlows(MachineState& state, QueueRuntime& queue, Time now);

/// Requests the first task of `flow`, which is cold, and the tasks that will follow it. The queue
/// waits for them.
void PrefetchTasks(MachineState& state, QueueRuntime& queue, const Flow& flow, Time now);

}  // namespace sluice::core

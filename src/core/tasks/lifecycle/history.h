// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reports finished tasks to the history, unless it is turned off.
//
// Threading: one thread. Failure: none.

#include "core/tasks/state/state.h"

namespace sluice::core {

void RecordSuccess(MachineState& state, const QueueRuntime& queue, const Task& task,
                   std::int32_t http_status, Duration latency);

/// Records a task that ends without a successful attempt.
void RecordRemoval(MachineState& state, const QueueRuntime& queue, const Task& task, TaskEnd end);

/// Requires: the queue still counts the purged tasks.
void RecordPurge(MachineState& state, const QueueRuntime& queue);

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reports finished tasks to the history, unless it is turned off.
//
// Threading: one thread. Failure: none.

#include "core/tasks/state/state.h"

namespace sluice::core {

/// The last attempt whose outcome is known, without its response.
[[nodiscard]] PastAttempt LastKnownFailure(const TaskProgress& progress);

void RecordSuccess(MachineState& state, const QueueRuntime& queue, const Task& task,
                   std::int32_t http_status, Duration latency);

/// Records a task that ends without a successful attempt.
void RecordRemoval(MachineState& state, const QueueRuntime& queue, const Task& task, TaskEnd end);

/// Does nothing if the ids are equal.
void RecordCopy(MachineState& state, const QueueRuntime& queue, std::string_view original_id,
                const std::string& copy_id);
/// Requires: the queue still counts the purged tasks.
void RecordPurge(MachineState& state, const QueueRuntime& queue);

}  // namespace sluice::core

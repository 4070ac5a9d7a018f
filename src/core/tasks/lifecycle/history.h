// SPDX-License-Identifier: Apache-2.0
#pragma once

// Adds finished tasks to the history. Nothing is recorded while the history is turned off.
//
// Threading: one thread. Failure: none.

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Returns the last failed attempt whose outcome is known, or a default value if there is none. The
/// result may lack the attempt's response.
[[nodiscard]] PastAttempt LastKnownFailure(const TaskProgress& progress);

void RecordSuccess(MachineState& state, const QueueRuntime& queue, const Task& task,
                   const AttemptOutcome& outcome, Duration latency);

/// Records a task that ends without a successful attempt.
void RecordRemoval(MachineState& state, const QueueRuntime& queue, const Task& task, TaskEnd end);

/// Records that a task was copied under a new id. Does nothing if the two ids are equal.
void RecordCopy(MachineState& state, const QueueRuntime& queue, std::string_view original_id,
                const std::string& copy_id);
/// Records a purge as a single entry.
/// Requires: the queue's task_count still includes the purged tasks.
void RecordPurge(MachineState& state, const QueueRuntime& queue);

}  // namespace sluice::core

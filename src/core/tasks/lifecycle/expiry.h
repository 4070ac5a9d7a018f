// SPDX-License-Identifier: Apache-2.0
#pragma once

// Ends tasks that are older than their queue's task_ttl. Tasks are created in the order of their
// sequences, so it is enough to watch the oldest task of each queue.
//
// The machine queries for the oldest task when the earliest possible expiry has come. It also
// queries after many tasks have ended, to keep scans of the store fast. These scans begin at the
// oldest known task, so they would otherwise have to skip more and more erased records.
//
// Threading: one thread.

#include <optional>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Returns when StartExpiryCheck must be called next. Returns InfiniteFuture if the queue is empty,
/// or while a query or load for its oldest task is in progress.
[[nodiscard]] Time NextTaskExpiry(const MachineState& state, const QueueRuntime& queue);
/// Starts the query for the oldest task. OldestFound then ends that task if it has expired.
/// Requires: NextTaskExpiry(state, queue) <= now.
void StartExpiryCheck(MachineState& state, QueueRuntime& queue, Time now);

void OldestFound(MachineState& state, QueueRuntime& queue, const std::optional<OldestTask>& oldest,
                 Time now);

}  // namespace sluice::core

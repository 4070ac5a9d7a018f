// SPDX-License-Identifier: Apache-2.0
#pragma once

// Ends tasks that are older than their queue's task_ttl. Tasks are created in the order of their
// sequence, so only the oldest task of a queue is watched. The ledger is asked which one that is
// when the earliest possible expiry has come, and also after many tasks have ended: scans that
// begin at the oldest task then skip few erased records.
//
// Threading: one thread.

#include <optional>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// When ExpireOldest must be called; InfiniteFuture while a query is open.
[[nodiscard]] Time NextTaskExpiry(const MachineState& state, const QueueRuntime& queue);
/// Requires: NextTaskExpiry(state, queue) <= now.
void ExpireOldest(MachineState& state, QueueRuntime& queue, Time now);

void OldestFound(MachineState& state, QueueRuntime& queue, const std::optional<OldestTask>& oldest,
                 Time now);

}  // namespace sluice::core

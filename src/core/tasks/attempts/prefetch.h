// SPDX-License-Identifier: Apache-2.0
#pragma once

// Asks the engine to load the flows and tasks that a queue needs for its next attempts. Each
// request covers several attempts, so that a backlog on disk does not cost a round trip to the
// reader threads for every attempt. A flow is the tasks of one key, and its turn is its place in
// a ready queue or in the line of its host (flows/flow.h). A record is "cold" if it must first be
// read from disk.
//
// Threading: one thread.

#include <cstddef>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// The usual number of flows or tasks in one request.
[[nodiscard]] std::size_t PrefetchRows(const MachineState& state);
/// The larger number for flows that have yet to be sorted into the lines of their hosts.
[[nodiscard]] std::size_t PrefetchRowsToSort(const MachineState& state);

/// Loads up to `rows_max` flows at the front of `stored`, which must not be empty. If the first of
/// these flows is cold, this requests them all from the engine, and the queue waits for that load.
void PrefetchFlows(MachineState& state, QueueRuntime& queue, const TurnWindow& stored,
                   std::size_t rows_max, Time now);

/// Call this when the first task of `flow` is not in memory. It requests that task, together with
/// the tasks that are likely to be sent after it. The queue waits for that load.
void PrefetchTasks(MachineState& state, QueueRuntime& queue, const Flow& flow, Time now);

}  // namespace sluice::core

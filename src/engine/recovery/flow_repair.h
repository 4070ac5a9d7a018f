// SPDX-License-Identifier: Apache-2.0
#pragma once

// Repairs the flows of a queue after the loss of log frames. A flow is the set of tasks with the
// same key. Its record and its turn (the time at which the queue next looks at it) are rebuilt from
// the schedule entries of its tasks.
//
// Threading: one thread, before the lane runs.
// Failure: errors of the store are returned.

#include "core/tasks/model.h"
#include "sluice/status.h"
#include "store/store.h"

namespace sluice::engine {

/// Compares each flow's record with the flow's schedule entries. If the task count or the first
/// task does not match, this corrects the record. It also moves that flow's turn into the past, so
/// that the scheduler looks at the flow right after the start.
/// Requires: the task of every schedule entry exists.
Status RepairFlows(store::Store& store, const core::Queue& queue);

}  // namespace sluice::engine

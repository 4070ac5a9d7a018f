// SPDX-License-Identifier: Apache-2.0
#pragma once

// Rebuilds the records and turns of flows from their schedule entries, after the loss of log
// frames.
//
// Threading: one thread, before the lane runs. Failure: the errors of the store.

#include "core/tasks/model.h"
#include "sluice/status.h"
#include "store/store.h"

namespace sluice::engine {

/// A flow that disagrees with its schedule gets an exact count and a turn that is due. Requires:
/// each schedule entry has its task.
Status RepairFlows(store::Store& store, const core::Queue& queue);

}  // namespace sluice::engine

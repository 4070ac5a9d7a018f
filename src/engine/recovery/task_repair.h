// SPDX-License-Identifier: Apache-2.0
#pragma once

// The part of repair.h for queues and tasks: removes the records of queues that do not exist,
// corrects the schedule, and counts tasks again.

#include <string>
#include <vector>

#include "sluice/status.h"
#include "store/store.h"

namespace sluice::engine {

/// Adds a sentence to `warnings` for each kind of record that was removed or changed (see
/// RepairAfterLoss).
Status RepairTasks(store::Store& store, std::vector<std::string>* warnings);

}  // namespace sluice::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Loads the in-memory state of the task service from the store: queues, reserved names, dead
// letters and operations. The store must be up to date with the log.

#include "core/tasks/machine.h"
#include "engine/records/frame.h"
#include "sluice/status.h"
#include "store/store.h"

namespace sluice::engine {

/// Requires: `machine` is not started. Errors: those of reading and decoding the records.
Status RestoreTasks(const store::Store& store, const Checkpoint& checkpoint, Time now,
                    core::TaskMachine* machine);

}  // namespace sluice::engine

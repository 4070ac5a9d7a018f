// SPDX-License-Identifier: Apache-2.0
#pragma once

// Loads what the task service keeps in memory from the store, which must hold everything that
// the log holds: queues, reserved names, dead letters, operations.

#include "core/tasks/machine.h"
#include "engine/records/frame.h"
#include "sluice/status.h"
#include "store/store.h"

namespace sluice::engine {

/// Requires: `machine` is not started. Errors: those of reading and decoding the records.
Status RestoreTasks(const store::Store& store, const Checkpoint& checkpoint, Time now,
                    core::TaskMachine* machine);

}  // namespace sluice::engine

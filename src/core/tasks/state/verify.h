// SPDX-License-Identifier: Apache-2.0
#pragma once

// Checks the invariants of the state in memory, which hold between any two calls of the machine.
// testing/map_ledger.h checks the invariants of the stored records.
//
// Threading: one thread.

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Returns INTERNAL, naming the first invariant that does not hold, or OK (see
/// TaskMachine::Verify).
[[nodiscard]] Status Verify(const MachineState& state);

}  // namespace sluice::core

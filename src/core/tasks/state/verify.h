// SPDX-License-Identifier: Apache-2.0
#pragma once

// The invariants of the state in memory, which hold between any two calls of the machine. Those of
// the stored records are checked by testing/map_ledger.h.
//
// Threading: one thread.

#include "core/tasks/state/state.h"

namespace sluice::core {

/// See TaskMachine::Verify.
[[nodiscard]] Status Verify(const MachineState& state);

}  // namespace sluice::core

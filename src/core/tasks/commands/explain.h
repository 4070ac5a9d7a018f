// SPDX-License-Identifier: Apache-2.0
#pragma once

// Explains why a task has not been sent yet. It changes nothing that is stored.
//
// Threading: one thread.

#include "core/tasks/state/state.h"

namespace sluice::core {

StatusOr<Explanation> ExplainTask(MachineState& state, const TaskName& name, Time now);

}  // namespace sluice::core

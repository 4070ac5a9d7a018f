// SPDX-License-Identifier: Apache-2.0
#pragma once

// The commands that act on one key of a queue. machine.h describes them.
//
// Threading: one thread. Failure: a command that returns an error has changed nothing.

#include <optional>

#include "core/tasks/state/state.h"

namespace sluice::core {

StatusOr<KeyUpdate> UpdateKey(MachineState& state, const KeyName& name, const KeyPatch& patch);
Status ForgetKey(MachineState& state, const KeyName& name);

StatusOr<std::optional<LoadWindow>> PlanKeyScan(const MachineState& state, const KeyName& name,
                                                bool of_unattributed);
StatusOr<KeyTasksChanged> ChangeKeyTasks(MachineState& state, const KeyName& name,
                                         const KeyTaskChange& change);

}  // namespace sluice::core

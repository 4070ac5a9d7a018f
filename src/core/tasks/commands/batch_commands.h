// SPDX-License-Identifier: Apache-2.0
#pragma once

// Creates the tasks of a batch call in one atomic step. After a crash, either all of the tasks and
// their operation exist, or none of them do. machine.h documents these commands.
//
// Threading: one thread.

#include <vector>

#include "core/tasks/state/state.h"

namespace sluice::core {

StatusOr<BatchResult> CreateTasks(MachineState& state, const Operation& call,
                                  const std::vector<BatchTask>& tasks, Time now);

StatusOr<std::vector<Status>> AddTasks(MachineState& state, const QueueName& name,
                                       const std::vector<BatchTask>& tasks, Time now,
                                       bool is_dry_run);

}  // namespace sluice::core

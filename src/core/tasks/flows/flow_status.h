// SPDX-License-Identifier: Apache-2.0
#pragma once

// Describes the flows of a queue for operators. A flow is the tasks of one key. No scheduling
// decision depends on these functions.
//
// Threading: one thread. Failure: none.

#include <vector>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Appends the reasons why the flow cannot send a due task, apart from the limits of its queue.
void AddFlowWaits(const MachineState& state, const QueueRuntime& queue, const Flow& flow, Time now,
                  std::vector<Wait>* waits);

[[nodiscard]] KeyStatus StatusOfFlow(const MachineState& state, const QueueRuntime& queue,
                                     const Flow& flow, Time now);

/// Returns the status of a key that has no flow.
[[nodiscard]] KeyStatus StatusOfUnknownKey(const MachineState& state, const QueueRuntime& queue,
                                           const std::string& key);

/// See TaskMachine::DescribeKeys.
[[nodiscard]] KeyPage DescribeKeys(const MachineState& state, const QueueRuntime& queue,
                                   const KeySelection& selection, std::vector<StoredKey> records,
                                   bool is_complete, Time now);

/// See TaskMachine::DescribeRecentKeys.
[[nodiscard]] KeyPage DescribeRecentKeys(const MachineState& state, const QueueRuntime& queue,
                                         std::vector<RecentKey> keys, Time now);

/// Completes the statistics of a queue that takes turns, from the flows in memory.
void AddFlowStats(const MachineState& state, const QueueRuntime& queue, Time now,
                  QueueStats* stats);

}  // namespace sluice::core

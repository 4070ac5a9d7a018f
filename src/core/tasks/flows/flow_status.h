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

/// Returns the state of the selected keys, given their stored `records` (see
/// TaskMachine::DescribeKeys).
[[nodiscard]] KeyPage DescribeKeys(const MachineState& state, const QueueRuntime& queue,
                                   const KeySelection& selection, std::vector<StoredKey> records,
                                   bool is_complete, Time now);

/// Returns the state of keys that were looked up in the history (see
/// TaskMachine::DescribeRecentKeys).
[[nodiscard]] KeyPage DescribeRecentKeys(const MachineState& state, const QueueRuntime& queue,
                                         std::vector<RecentKey> keys, Time now);

/// Adds the statistics of the flows in memory to `stats`. Use it for a queue that may have several
/// flows (QueueRuntime::takes_turns).
void AddFlowStats(const MachineState& state, const QueueRuntime& queue, Time now,
                  QueueStats* stats);

/// Sets `troubled` and `some_troubled`.
void AddTroubledKeys(const QueueRuntime& queue, Time now, KeyStats* keys);

}  // namespace sluice::core

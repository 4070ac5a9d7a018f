// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts between a flow in memory and its record and turn in the ledger, for QueueFlows.
//
// Threading: one thread.

#include "core/tasks/state/state.h"

namespace sluice::core {

/// The flow that a stored record describes, outside the cache.
[[nodiscard]] Flow FlowFromRecord(const MachineState& state, const QueueRuntime& queue,
                                  FlowRecord record);

/// Writes what has changed, with a turn that is early enough for a restart.
void StoreFlow(MachineState& state, QueueRuntime& queue, Flow& flow);

/// Writes what only memory has known so far: the exact turn and the backoff.
void StoreForEviction(MachineState& state, QueueRuntime& queue, Flow& flow);

void EraseStoredFlow(MachineState& state, QueueRuntime& queue, Flow& flow);

}  // namespace sluice::core

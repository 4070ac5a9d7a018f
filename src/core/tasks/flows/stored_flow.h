// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes flows to the ledger and reads them back, for QueueFlows. A flow is stored as a record and
// a turn. The turn says when the scheduler next looks at the flow (flow.h).
//
// Threading: one thread.

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Builds the flow that a stored record describes, without adding it to the cache.
[[nodiscard]] Flow FlowFromRecord(const MachineState& state, const QueueRuntime& queue,
                                  FlowRecord record);

/// Writes the flow's record if it has changed, with a turn that may be earlier than the real turn.
/// After a restart, an early turn is harmless, because the scheduler just checks the flow again.
void StoreFlow(MachineState& state, QueueRuntime& queue, Flow& flow);

/// Writes the flow's exact turn and its backoff, which are otherwise kept only in memory.
void StoreForEviction(MachineState& state, QueueRuntime& queue, Flow& flow);

void EraseStoredFlow(MachineState& state, QueueRuntime& queue, Flow& flow);

}  // namespace sluice::core

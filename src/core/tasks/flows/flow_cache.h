// SPDX-License-Identifier: Apache-2.0
#pragma once

// Moves flows between the ledger and memory. A flow in memory takes its turns there, and its stored
// turn only has to be early enough for a restart. The exact turn is written when the flow is
// evicted, so a busy flow causes no writes of turns.
//
// Threading: one thread. Ownership: a reference to a flow is valid until EvictFlow.

#include <optional>
#include <string_view>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Brings the flow of `key` into memory if it is stored. Returns false if its record is cold.
/// Writes nothing, so that a command can call it among its reads. The empty key stands for the
/// first flow, as in TaskBody.
[[nodiscard]] bool LoadFlow(MachineState& state, QueueRuntime& queue, std::string_view key);

/// Null if the flow is not in memory.
[[nodiscard]] Flow* FindFlow(QueueRuntime& queue, std::string_view key);

/// Requires: LoadFlow has succeeded for the task's key, or the task is in flight.
[[nodiscard]] Flow& FlowOf(QueueRuntime& queue, const TaskBody& task);
[[nodiscard]] const Flow& FlowOf(const QueueRuntime& queue, const TaskBody& task);

/// Adds an empty flow. Requires: `key` is neither in memory nor stored.
Flow& AddFlow(MachineState& state, QueueRuntime& queue, std::string_view key);

/// The flow that a stored record describes, outside the cache.
[[nodiscard]] Flow FlowFromRecord(const MachineState& state, const QueueRuntime& queue,
                                  FlowRecord record);

/// Writes the record of a flow if it has changed.
void SaveFlow(MachineState& state, QueueRuntime& queue, Flow& flow);

/// Erases the record of an empty flow.
void EraseFlow(MachineState& state, QueueRuntime& queue, Flow& flow);

/// Replaces the turn that a flow has in memory.
void SetTurn(QueueRuntime& queue, Flow& flow, std::optional<ScheduleKey> turn);

/// The queue of the least recently used flow, if the cache is over its limit.
[[nodiscard]] std::optional<Incarnation> QueueOfFlowToEvict(const MachineState& state);
/// Evicts that flow. Requires: `queue` is its queue.
void EvictFlow(MachineState& state, QueueRuntime& queue);

/// Removes the flows of a queue from the cache, just before the queue itself is removed.
void DropFlows(MachineState& state, const QueueRuntime& queue);

}  // namespace sluice::core

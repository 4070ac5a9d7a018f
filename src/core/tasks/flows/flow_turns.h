// SPDX-License-Identifier: Apache-2.0
#pragma once

// The round robin of a queue's flows. A flow's turn is the latest of now, the time of its next
// task, its next token and the end of its backoff, and it gets a new turn after each attempt.
// Always taking the earliest turn of a class therefore serves its flows one after the other. The
// classes share the rate by start-time fair queueing, so one with little traffic does not wait.
//
// Threading: one thread.

#include <span>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// The time at which the flow can send next, perhaps in the past, whatever the limits of its queue.
/// InfiniteFuture if it waits for a task or for the end of an attempt.
[[nodiscard]] Time NextSendTime(const QueueRuntime& queue, const Flow& flow, Time now);

/// Updates the turn and the record of a flow. Call it after every change of the flow.
void UpdateFlow(MachineState& state, QueueRuntime& queue, Flow& flow);

/// Takes the flow's token and gives up its turn, before an attempt starts.
void UseTurn(QueueRuntime& queue, Flow& flow, Time now);

/// Records that the task blocks its ordered flow, if it has had an attempt.
void NoteBlock(Flow& flow, const Task& task);

/// Lowers `earliest_waiting` of an ordered flow by reading its next tasks, up to the first one that
/// is due. Only statistics depend on this, so it skips the tasks that are not in memory.
void LookForDueTask(MachineState& state, Flow& flow);

/// Finds `earliest_waiting` again after a task of an ordered flow has stopped waiting.
void RenewEarliestWaiting(MachineState& state, const QueueRuntime& queue, Flow& flow);

/// Whether the flows of a class can have a claim on what is free.
[[nodiscard]] bool IsClassOpen(const Capacities& capacities, PriorityClass priority);

struct NextTurn {
  Time time = absl::InfiniteFuture();  // infinite also while the queue waits for a load
  Flow* flow = nullptr;                // null: the turn is the first of QueueTurns::stored
};
/// Requires: the queue takes turns.
[[nodiscard]] NextTurn FindNextTurn(const MachineState& state, const QueueRuntime& queue);

/// Updates all flows after a change of the queue: those in memory at once, and in the background
/// those whose stored turn is delayed by their rate or backoff.
void UpdateAllFlows(MachineState& state, QueueRuntime& queue);

/// Ends the deferral of flows after a success of their destination.
void RecallDeferredFlows(MachineState& state, QueueRuntime& queue, Destination& destination);

/// Ends the backoff of every flow.
void ResetBackoffs(MachineState& state, QueueRuntime& queue);

/// Empties the queue and every flow after a purge, and erases their records in the background.
void PurgeFlows(MachineState& state, QueueRuntime& queue);

/// After a restart, which may have interrupted the erasure.
void ResumePurgeOfFlows(MachineState& state, QueueRuntime& queue);

void TurnsLoaded(MachineState& state, QueueRuntime& queue, const LoadTurns& request,
                 std::span<const Turn> turns, bool is_complete);

}  // namespace sluice::core

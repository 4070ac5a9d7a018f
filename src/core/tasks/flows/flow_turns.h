// SPDX-License-Identifier: Apache-2.0
#pragma once

// Chooses which flow of a queue sends next (docs/internals/scheduler.md). A flow is the tasks of
// one key, and priority.h defines the classes into which flows are sorted.
//
// A flow's turn, which is its place in a ready queue, is at the latest of four times: now, the time
// of its next task, the time at which its rate limit allows another attempt, and the end of its
// backoff. Within a priority class, the earliest turn goes first. A flow gets a new turn after each
// attempt, so the flows of a class are served round robin. The classes share the queue's rate by
// start-time fair queueing, so a class with little traffic does not wait behind a busy one. Flows
// without a recent success share one turn for each host (host_line.h), and these
// lines together get at least every second turn of their class.
//
// Threading: one thread.

#include <span>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Returns the time at which the flow can send next, ignoring the limits of its queue. The time may
/// be in the past. It is InfiniteFuture if the flow is paused, or waits for a task or for the end
/// of an attempt.
[[nodiscard]] Time NextSendTime(const QueueRuntime& queue, const Flow& flow, Time now);

/// Updates the turn and the record of a flow. Call it after every change of the flow.
void UpdateFlow(MachineState& state, QueueRuntime& queue, Flow& flow);

/// Takes a token from the flow's bucket, counts the attempt against the share of its priority
/// class, and removes its turn. Call it before the attempt of a task that has been due since `due`.
void UseTurn(QueueRuntime& queue, Flow& flow, Time due, Time now);

/// Records in Flow::block that the task holds up its key, so that operators can see this. That is
/// the case if the flow sends its tasks in order, and this task is its oldest and has already had
/// an attempt.
void NoteBlock(Flow& flow, const Task& task);

/// Updates Flow::earliest_waiting, the earliest schedule time among an ordered flow's waiting
/// tasks. It reads the flow's next tasks until it finds a task that is due. Only statistics depend
/// on this, so it skips the tasks that are not in memory.
void LookForDueTask(MachineState& state, Flow& flow);

/// Recomputes `earliest_waiting` after a task of an ordered flow has stopped waiting.
void RenewEarliestWaiting(MachineState& state, const QueueRuntime& queue, Flow& flow);

struct NextTurn {
  /// The time of the turn. It is infinite if there is no turn, if only paused flows have one, or if
  /// the queue waits for a load.
  Time time = absl::InfiniteFuture();
  /// The flow whose turn it is. If this is null and `time` is finite, the flow is still on disk,
  /// and its turn is the first of HostLine::stored or, without a line, of QueueTurns::stored.
  Flow* flow = nullptr;
  HostLine* line = nullptr;  // set if the turn is that of a line
};
/// Returns the turn that the queue takes next. Requires: QueueRuntime::takes_turns().
[[nodiscard]] NextTurn FindNextTurn(const MachineState& state, const QueueRuntime& queue);

/// Recomputes the turns of the flows after a change of the queue. Flows in memory are updated at
/// once. A flow on disk is updated later by a background scan (TurnRescan), if its rate or backoff
/// has delayed its turn.
void UpdateAllFlows(MachineState& state, QueueRuntime& queue);

/// Ends the backoff of every flow.
void ResetBackoffs(MachineState& state, QueueRuntime& queue);

/// Empties the queue and every flow after a purge, and erases their records in the background.
void PurgeFlows(MachineState& state, QueueRuntime& queue);

/// Continues to erase purged flows after a restart, which may have interrupted that work.
void ResumePurgeOfFlows(MachineState& state, QueueRuntime& queue);

/// Loads the next part of an unfinished rescan. A rescan writes for each flow, so it pauses while
/// the disk's reserve is at its minimum.
void RequestRescan(MachineState& state, QueueRuntime& queue);

void TurnsLoaded(MachineState& state, QueueRuntime& queue, const LoadTurns& request,
                 std::span<const Turn> turns, bool is_complete);

}  // namespace sluice::core

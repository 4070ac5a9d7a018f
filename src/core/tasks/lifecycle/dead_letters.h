// SPDX-License-Identifier: Apache-2.0
#pragma once

// When a task becomes a dead letter and how long it is kept: each queue is bounded by number,
// bytes and age (TaskLimits). At a limit, the key that uses most of it loses its oldest letter.
//
// Threading: one thread. Failure: none.

#include <string>

#include "core/tasks/state/state.h"

namespace sluice::core {

[[nodiscard]] DeadLetterHead HeadOf(const DeadLetter& letter, const QueueTargets& targets);

/// Moves a live task to the dead letters of its queue. `end` is kExhausted or kExpired; an expired
/// task is only kept if there is room. `task` is as stored; the letter gets `progress`, which
/// includes the last attempt.
void MoveToDeadLetters(MachineState& state, QueueRuntime& queue, const Task& task,
                       const TaskProgress& progress, TaskEnd end, Time now);

/// Requires: the letter exists.
void EraseDeadLetter(MachineState& state, QueueRuntime& queue, Sequence sequence);

/// Erases expired letters, a bounded number in each call.
void ExpireDeadLetters(MachineState& state, Time now);
/// When the next letter expires; InfiniteFuture: there is none.
[[nodiscard]] Time NextDeadLetterExpiry(const MachineState& state);

}  // namespace sluice::core

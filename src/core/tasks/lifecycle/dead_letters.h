// SPDX-License-Identifier: Apache-2.0
#pragma once

// Turns tasks into dead letters, and decides how long these are kept. TaskLimits bounds the number,
// total size and age of each queue's dead letters. When a queue exceeds the number or the size, the
// key that uses the most loses its oldest dead letter.
//
// Threading: one thread. Failure: none.

#include <string>

#include "core/tasks/state/state.h"

namespace sluice::core {

[[nodiscard]] DeadLetterHead HeadOf(const DeadLetter& letter, const QueueTargets& targets);

/// Ends a live task and adds it to the dead letters of its queue. `end` is kExhausted or kExpired.
/// An expired task is only kept if there is room without evicting another dead letter. `task` must
/// be the task as it is stored. The dead letter gets `progress`, which includes the last attempt.
void MoveToDeadLetters(MachineState& state, QueueRuntime& queue, const Task& task,
                       const TaskProgress& progress, TaskEnd end, Time now);

/// Requires: the letter exists.
void EraseDeadLetter(MachineState& state, QueueRuntime& queue, Sequence sequence);

/// Erases expired dead letters. One call erases only a bounded number of them.
void ExpireDeadLetters(MachineState& state, Time now);
/// Returns when the next dead letter expires, or InfiniteFuture if there are no dead letters.
[[nodiscard]] Time NextDeadLetterExpiry(const MachineState& state);

}  // namespace sluice::core

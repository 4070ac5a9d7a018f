// SPDX-License-Identifier: Apache-2.0
#pragma once

// The commands that list, redrive and delete dead letters. machine.h documents them.
//
// Threading: one thread. Failure: a command that needs a record from disk returns ColdRead() and
// changes nothing.

#include "core/tasks/state/state.h"

namespace sluice::core {

StatusOr<DeadLetterStep> ListDeadLetters(const MachineState& state, const QueueName& queue,
                                         const DeadLetterSelection& selection);
StatusOr<DeadLetterStep> RedriveDeadLetters(MachineState& state, const QueueName& queue,
                                            const DeadLetterSelection& selection, Time now);
StatusOr<DeadLetterStep> DeleteDeadLetters(MachineState& state, const QueueName& queue,
                                           const DeadLetterSelection& selection);

}  // namespace sluice::core

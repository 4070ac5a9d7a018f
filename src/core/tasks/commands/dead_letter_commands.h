// SPDX-License-Identifier: Apache-2.0
#pragma once

// Commands on dead letters: list, redrive, delete. Contracts: machine.h.
//
// Threading: one thread. Failure: ColdRead(), with the state unchanged.

#include "core/tasks/state/state.h"

namespace sluice::core {

StatusOr<DeadLetterStep> ListDeadLetters(const MachineState& state, const QueueName& queue,
                                         const DeadLetterSelection& selection);
StatusOr<DeadLetterStep> RedriveDeadLetters(MachineState& state, const QueueName& queue,
                                            const DeadLetterSelection& selection, Time now);
StatusOr<DeadLetterStep> DeleteDeadLetters(MachineState& state, const QueueName& queue,
                                           const DeadLetterSelection& selection);

}  // namespace sluice::core

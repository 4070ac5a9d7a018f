// SPDX-License-Identifier: Apache-2.0
#pragma once

// Handles the outcome of an attempt: the task is done, is retried later, or becomes a dead letter.
//
// Threading: one thread.

#include "core/tasks/state/state.h"

namespace sluice::core {

[[nodiscard]] bool IsSuccess(const AttemptOutcome& outcome);

/// Returns the status that the API shows as the response_status of a failed attempt.
[[nodiscard]] AttemptStatus StatusOf(const AttemptOutcome& outcome);

/// Returns whether the attempt has succeeded, which also depends on its result.
bool AttemptFinished(MachineState& state, AttemptId id, const AttemptOutcome& reported, Time now);

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The rules of a queue with the option `results` (attempts/result.h):
//
// - A 2xx gives a whole result, or a dead letter without a retry.
// - The queue waits while its topic would not keep its results.
// - An open attempt counts as a whole result in the server's budget of bytes (BeginAttempt).
//
// Threading: only the machine's thread.

#include <optional>

#include "core/tasks/state/state.h"

namespace sluice::core {

/// Brings QueueRuntime::results up to date with the queue's options and with its topic.
void ReviewResults(MachineState& state, QueueRuntime& queue);
/// The same for all queues with results.
void ReviewResults(MachineState& state);
/// Logs once that the queue has tasks and waits for its topic, if it does.
void WarnIfResultsWait(MachineState& state, QueueRuntime& queue);

/// Errors: INVALID_ARGUMENT if the queue has results, and a result could not carry the reference.
Status CheckReference(const QueueRuntime& queue, const HttpRequest& request);

/// Publishes the result of a successful attempt, if the attempt wants one and its task is still in
/// flight. If that fails, returns the outcome that takes the place of the success.
[[nodiscard]] std::optional<AttemptOutcome> PublishResult(MachineState& state,
                                                          const QueueRuntime& queue,
                                                          const OpenAttempt& attempt,
                                                          const AttemptOutcome& outcome);

}  // namespace sluice::core

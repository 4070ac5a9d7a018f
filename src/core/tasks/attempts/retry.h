// SPDX-License-Identifier: Apache-2.0
#pragma once

// Computes a task's backoff after a failed attempt, and decides when its attempts are exhausted.
//
// Pure functions; any thread. Times saturate instead of overflowing.

#include <cstdint>

#include "core/tasks/model.h"

namespace sluice::core {

/// Returns the backoff after `failed_attempts` failures. Requires: failed_attempts >= 1.
[[nodiscard]] Duration RetryBackoff(const RetryConfig& config, std::int32_t failed_attempts);

/// Shortens a backoff by up to 20%, so that tasks which fail together are not retried together. The
/// amount depends only on the task and the attempt, which keeps the state machine deterministic.
[[nodiscard]] Duration WithJitter(Duration backoff, Sequence task, std::int32_t failed_attempts);

/// Returns `from + backoff`, capped at the latest time that the API can represent.
[[nodiscard]] Time RetryTime(Time from, Duration backoff);

/// Returns whether the task has reached both max_attempts and max_retry_duration. If only one of
/// these limits is set, that limit alone decides. If neither is set, a task is never exhausted.
[[nodiscard]] bool IsExhausted(const RetryConfig& config, const TaskProgress& progress, Time now);

/// Gives an exhausted task one more attempt. If the task has a max_retry_duration, that period
/// starts again. Otherwise its dispatch_count is lowered to one below max_attempts. A task that is
/// not exhausted stays unchanged.
void AllowAnotherAttempt(const RetryConfig& config, Time now, TaskProgress* progress);

/// Returns the task's own retry settings if it has any, and otherwise the queue's settings.
[[nodiscard]] const RetryConfig& RetryConfigOf(const TaskBody& body, const QueueConfig& queue);

}  // namespace sluice::core

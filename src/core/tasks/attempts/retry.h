// SPDX-License-Identifier: Apache-2.0
#pragma once

// The backoff of a task after a failed attempt, and when its attempts are exhausted.
//
// Pure functions; any thread. Times saturate instead of overflowing.

#include <cstdint>

#include "core/tasks/model.h"

namespace sluice::core {

/// The backoff after `failed_attempts` failures. Requires: failed_attempts >= 1.
[[nodiscard]] Duration RetryBackoff(const RetryConfig& config, std::int32_t failed_attempts);

/// Shortens a backoff by up to a fifth, so that tasks which fail together are retried apart. The
/// amount depends only on the task and the attempt, which keeps the state machine deterministic.
[[nodiscard]] Duration WithJitter(Duration backoff, Sequence task, std::int32_t failed_attempts);

/// `from + backoff`, at most the latest time that the API can represent.
[[nodiscard]] Time RetryTime(Time from, Duration backoff);

/// Whether max_attempts and max_retry_duration are both reached. A limit that is not set counts as
/// reached; without any limit a task is never exhausted.
[[nodiscard]] bool IsExhausted(const RetryConfig& config, const TaskProgress& progress, Time now);

/// If the task is exhausted, takes back its last attempt, or restarts its max_retry_duration if it
/// has one.
void AllowAnotherAttempt(const RetryConfig& config, Time now, TaskProgress* progress);

/// The task's own settings if it has some, else the queue's.
[[nodiscard]] const RetryConfig& RetryConfigOf(const TaskBody& body, const QueueConfig& queue);

}  // namespace sluice::core

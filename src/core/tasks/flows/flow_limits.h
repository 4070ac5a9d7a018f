// SPDX-License-Identifier: Apache-2.0
#pragma once

// Computes the rate and concurrency limits of a flow, which is the tasks of one key. The limits
// come from three sources, in this order of precedence: the key's settings, the Sluice-Key-Limits
// header of its latest task, and the queue's options. A throttle can lower the rate further.
//
// Threading: one thread. Failure: none.

#include <optional>

#include "core/tasks/state/queue_runtime.h"

namespace sluice::core {

/// Returns the configured limits, ignoring the throttle. No member of the result is zero.
[[nodiscard]] KeyLimits LimitsOf(const QueueRuntime& queue, const Flow& flow);

/// Returns whether the flow has as many open attempts as it may. If the key's URL has changed,
/// attempts to the old URL count only if the flow is ordered, that is, sends its tasks one at a
/// time in the order of their creation.
[[nodiscard]] bool IsAtConcurrencyLimit(const QueueRuntime& queue, const Flow& flow);

/// Returns a copy of the flow's token bucket, or nothing if only the queue's bucket limits the
/// flow.
[[nodiscard]] std::optional<TokenBucket> BucketOf(const QueueRuntime& queue, const Flow& flow,
                                                  Time now);

/// Returns the earliest time at which the flow's rate and backoff allow an attempt.
[[nodiscard]] Time NextPermittedTime(const QueueRuntime& queue, const Flow& flow, Time now);

/// Returns the time from which an empty flow can be forgotten, because its token bucket is full and
/// its backoff has ended.
[[nodiscard]] Time IdleTime(const QueueRuntime& queue, const Flow& flow, Time now);

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The limits that apply to a flow, from its key, its latest task, its queue and its throttle.
//
// Threading: one thread. Failure: none.

#include <optional>

#include "core/tasks/state/queue_runtime.h"

namespace sluice::core {

/// Without the throttle. All members are set.
[[nodiscard]] KeyLimits LimitsOf(const QueueRuntime& queue, const Flow& flow);

/// Attempts to an earlier URL of the key count only if the flow is ordered.
[[nodiscard]] bool IsAtConcurrencyLimit(const QueueRuntime& queue, const Flow& flow);

/// A copy of the flow's token bucket. Unset if only the queue's bucket limits the flow.
[[nodiscard]] std::optional<TokenBucket> BucketOf(const QueueRuntime& queue, const Flow& flow,
                                                  Time now);

/// The earliest time at which the flow's rate and backoff allow an attempt.
[[nodiscard]] Time NextPermittedTime(const QueueRuntime& queue, const Flow& flow, Time now);

/// The time from which an empty flow can be forgotten without breaking its rate or its backoff.
[[nodiscard]] Time IdleTime(const QueueRuntime& queue, const Flow& flow, Time now);

}  // namespace sluice::core

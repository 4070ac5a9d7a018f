// SPDX-License-Identifier: Apache-2.0
#pragma once

// The settings of queues, and the retry settings of tasks: defaults, patches and bounds.
//
// Pure functions; any thread. Failure: INVALID_ARGUMENT naming the queue or task, the field as the
// API spells it, the bound and the value.

#include <cstdint>
#include <string_view>

#include "base/names.h"
#include "core/tasks/model.h"
#include "core/tasks/types.h"
#include "sluice/status.h"

namespace sluice::core {

/// The max_burst_size of a queue that sets none.
[[nodiscard]] std::int32_t DerivedBurst(double dispatches_per_second, const TaskLimits& limits);

/// The settings of a queue that sets none: the service's defaults, lowered to the operator's
/// limits.
[[nodiscard]] QueueConfig DefaultQueueConfig(const TaskLimits& limits);

/// `base` with `patch` applied, checked. `is_new`: an unset burst is derived from the rate.
[[nodiscard]] StatusOr<QueueConfig> MergeQueueConfig(const QueueName& queue,
                                                     const QueueConfig& base,
                                                     const QueuePatch& patch,
                                                     const TaskLimits& limits, bool is_new);

/// `base` with the members that `patch` sets.
[[nodiscard]] RetryConfig MergeRetryConfig(const RetryConfig& base, const RetryPatch& patch);

/// The retry settings of a new task: its own, completed by its queue's, and checked. `owner`: how
/// messages name the task.
[[nodiscard]] StatusOr<RetryConfig> CompleteRetryConfig(std::string_view owner,
                                                        const RetryPatch& own,
                                                        const RetryConfig& queue);

}  // namespace sluice::core

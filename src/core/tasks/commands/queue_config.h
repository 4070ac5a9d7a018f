// SPDX-License-Identifier: Apache-2.0
#pragma once

// Computes the settings of a queue and the retry settings of a task: it fills in defaults, applies
// patches, and checks bounds.
//
// Pure functions; any thread. Failure: INVALID_ARGUMENT. The message names the queue or task, the
// field as the API spells it, the bound, and the rejected value.

#include <cstdint>
#include <string_view>

#include "base/names.h"
#include "core/tasks/model.h"
#include "core/tasks/types.h"
#include "sluice/status.h"

namespace sluice::core {

/// Returns the max_burst_size for a queue that does not set one.
[[nodiscard]] std::int32_t DerivedBurst(double dispatches_per_second, const TaskLimits& limits);

/// Returns the settings of a queue that sets nothing itself. They are the service's defaults,
/// lowered where necessary to the operator's limits.
[[nodiscard]] QueueConfig DefaultQueueConfig(const TaskLimits& limits);

/// Applies `patch` to `base`, and returns the result if it is valid. Set `is_new` for a new queue,
/// whose burst size is derived from its rate unless the patch sets one.
[[nodiscard]] StatusOr<QueueConfig> MergeQueueConfig(const QueueName& queue,
                                                     const QueueConfig& base,
                                                     const QueuePatch& patch,
                                                     const TaskLimits& limits, bool is_new);

/// Returns `base` with the members that `patch` sets replaced. It does not check the result.
[[nodiscard]] RetryConfig MergeRetryConfig(const RetryConfig& base, const RetryPatch& patch);

/// Returns the retry settings of a new task if they are valid. Members that `own` does not set come
/// from `queue`. `owner` is the text that names the task in error messages.
[[nodiscard]] StatusOr<RetryConfig> CompleteRetryConfig(std::string_view owner,
                                                        const RetryPatch& own,
                                                        const RetryConfig& queue);

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts queues of both API versions to and from the model of the core. Applies defaults and
// rejects unsupported fields. Limits on rates, counts and intervals are checked by the core, which
// knows the stored queue.
//
// Threading: thread-safe.

#include "api/field_mask.h"
#include "base/compatibility.h"
#include "core/tasks/model.h"
#include "core/tasks/types.h"
#include "front/tasks/api.h"
#include "sluice/status.h"

namespace sluice::front {

/// Decodes the selected fields of `queue`. Unset fields get the default of the service. Ignores
/// output-only fields, the name, and max_burst_size in v2. Errors: INVALID_ARGUMENT for invalid
/// values; UNIMPLEMENTED for pull queues.
template <typename Queue>
StatusOr<core::QueuePatch> DecodeQueueSettings(const Queue& queue,
                                               const api::FieldSelection& selection,
                                               const Compatibility& compatibility = {});

template <typename Queue>
void EncodeQueue(const core::Queue& queue, Queue* out);
/// No effect in v2, which has no stats.
template <typename Queue>
void EncodeQueueStats(const core::QueueStats& stats, Queue* out);

/// A task's own retry settings; the core takes unset ones from the task's queue.
/// Errors: INVALID_ARGUMENT naming the field below `field`.
template <typename RetryConfig>
StatusOr<core::RetryPatch> DecodeTaskRetry(const RetryConfig& in, std::string_view field,
                                           const Compatibility& compatibility = {});

template <typename RetryConfig>
void EncodeRetry(const core::RetryConfig& retry, RetryConfig* out);

}  // namespace sluice::front

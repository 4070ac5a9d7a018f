// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts the targets of queues and tasks of both API versions to and from the model of the core:
// HTTP and App Engine requests, tokens, routing, and the overrides of a queue.
//
// Threading: thread-safe. Ownership: decoding the target of a task moves strings out of its input.

#include <memory>

#include "api/field_mask.h"
#include "base/compatibility.h"
#include "base/names.h"
#include "core/tasks/model.h"
#include "front/tasks/api.h"
#include "sluice/status.h"

namespace sluice::front {

// Unknown enum numbers in requests mean the default, as in Google's service.

enum class TaskView { kBasic, kFull };

/// Decodes the selected fields of the HTTP target and the App Engine routing of `queue`; null if
/// none is selected. The core checks the limits. Errors: INVALID_ARGUMENT naming the field for
/// an empty token, unless the selection names a field of it.
template <typename Queue>
StatusOr<std::shared_ptr<const core::TargetPatch>> DecodeQueueTargets(
    const Queue& queue, const api::FieldSelection& selection,
    const Compatibility& compatibility = {});
template <typename Queue>
void EncodeQueueTargets(const core::QueueTargets& targets, Queue* out);

/// Decodes the target of a new task. `location`: that of its queue.
/// Errors: INVALID_ARGUMENT naming the field, also when there is no target.
template <typename Task>
StatusOr<core::HttpRequest> DecodeTarget(Task& task, const LocationName& location,
                                         const Compatibility& compatibility = {});
/// Encodes the target. It never changes after the creation of a task, so CreateTask encodes it
/// before submitting the command.
template <typename Task>
void EncodeTarget(const core::HttpRequest& request, TaskView view, Task* out);
/// After EncodeTarget: shows the token that attempts carry, which is that of the queue if it has
/// one, with its default audience or scope.
template <typename Task>
void EncodeEffectiveToken(const core::Task& task, Task* out);

}  // namespace sluice::front

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Refuses tasks, queues and jobs that ask for a signature which the server could not compute.
//
// Threading: one thread.
// Failure: INVALID_ARGUMENT for a malformed header. FAILED_PRECONDITION for an unknown secret.

#include "core/tasks/state/state.h"

namespace sluice::core {

Status CheckSignValue(const TaskLimits& limits, const QueueName& queue, std::string_view value);

/// Checks the signing headers of a new task. If the task's key or queue overrides the task's
/// secret, the task's own secret need not exist. This lets an operator remove a leaked secret even
/// while producers still name it in their tasks.
/// Requires: QueueFlows has loaded the flow of `key`, which holds the key's settings.
Status CheckTaskSigning(const MachineState& state, QueueRuntime& queue, std::string_view key,
                        const HttpRequest& request);

Status CheckJobSigning(const TaskLimits& limits, std::string_view job, const HttpRequest& request);

/// Checks the signing headers among a queue's header overrides, but only if the overrides have
/// changed. `before` holds the overrides from before the update.
Status CheckQueueSigning(const TaskLimits& limits, const Queue& queue, const QueueTargets& before);

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Refuses tasks, queues and jobs that ask for a signature which the server could not compute.
//
// Threading: one thread. Failure: INVALID_ARGUMENT for a malformed header; FAILED_PRECONDITION for
// an unknown secret, and while a cluster may have nodes that would send the task unsigned.

#include "core/tasks/state/state.h"

namespace sluice::core {

Status CheckSignValue(const MachineState& state, const QueueName& queue, std::string_view value);

/// The task's own secret need not exist if that of its key or queue replaces it, so that a leaked
/// one can be removed. Requires: the flow of `key` is loaded.
Status CheckTaskSigning(const MachineState& state, QueueRuntime& queue, std::string_view key,
                        const HttpRequest& request);

Status CheckJobSigning(const TaskLimits& limits, std::string_view job, const HttpRequest& request);

/// `before` has the queue's header overrides before the update.
Status CheckQueueSigning(const MachineState& state, const Queue& queue, const QueueTargets& before);

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The messages that the queue option `events` publishes (docs/reference/keys.md). They contain no
// bodies, headers or URLs, because the readers of the topic may not be allowed to see those.
//
// Pure functions; any thread.

#include "core/jobs/job.h"
#include "core/tasks/effects.h"
#include "sluice/status.h"

namespace sluice::engine {

/// Errors: INVALID_ARGUMENT for the name of the topic.
StatusOr<core::JobMessage> MessageOfEvent(const core::QueueEvent& event);

}  // namespace sluice::engine

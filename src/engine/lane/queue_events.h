// SPDX-License-Identifier: Apache-2.0
#pragma once

// Builds the messages that the queue option `events` publishes (docs/reference/keys.md). The
// messages contain no bodies, headers or URLs, because the readers of the topic may not be allowed
// to see that data.
//
// Threading: any thread may call this pure function.

#include "core/jobs/job.h"
#include "core/tasks/effects.h"
#include "sluice/status.h"

namespace sluice::engine {

/// Errors: INVALID_ARGUMENT if the name of the topic is not valid.
StatusOr<core::JobMessage> MessageOfEvent(const core::QueueEvent& event);

}  // namespace sluice::engine

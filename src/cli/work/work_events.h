// SPDX-License-Identifier: Apache-2.0
#pragma once

// The endpoint for events of failed runs, --event-url.

#include <memory>
#include <string>

#include "sluice/status.h"
#include "sluice/workqueue/failure_events.h"

namespace sluice::cli {

/// Null for an empty URL. `queue_name` is the source of the events. Errors: INVALID_ARGUMENT.
StatusOr<std::unique_ptr<workqueue::FailureEvents>> OpenFailureEvents(
    const std::string& url, const std::string& queue_name);

}  // namespace sluice::cli

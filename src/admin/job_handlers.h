// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handlers for recurring jobs.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

AsyncResponse ListJobs(Context& api, const Request& request, Steps& steps);
AsyncResponse PreviewJob(Context& api, const Request& request, Steps& steps);
/// Runs a job now. Unlike Google's RunJob, this also works while the job is paused.
AsyncResponse RunJobOnce(Context& api, const Request& request, Steps& steps);

}  // namespace sluice::admin::handlers

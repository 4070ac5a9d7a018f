// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handlers for recurring jobs.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

void ListJobs(Context& api, const Request& request, const Respond& respond);
void PreviewJob(Context& api, const Request& request, const Respond& respond);
/// Runs a job now. Unlike Google's RunJob, this also works while the job is paused.
void RunJobOnce(Context& api, const Request& request, const Respond& respond);

}  // namespace sluice::admin::handlers

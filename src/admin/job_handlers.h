// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handlers for recurring jobs. Threading, ownership and failure are as in handlers.h.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

void ListJobs(Context& api, const Request& request, const Respond& respond);
void PreviewJob(Context& api, const Request& request, const Respond& respond);
/// Unlike Google's RunJob, it also runs a paused job.
void RunJobOnce(Context& api, const Request& request, const Respond& respond);

}  // namespace sluice::admin::handlers

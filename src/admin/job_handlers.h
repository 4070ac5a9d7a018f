// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handlers for recurring jobs. Threading, ownership and failure are as in handlers.h.

#include <string>

#include "admin/handlers.h"

namespace sluice::admin::handlers {

void ListJobs(Context& api, const Request& request, const Respond& respond);
void ExplainJob(Context& api, const std::string& name, ResponseAccess access,
                const Respond& respond);

}  // namespace sluice::admin::handlers

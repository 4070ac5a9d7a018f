// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handler that lists recurring jobs. Threading, ownership and failure are as in handlers.h.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

void ListJobs(Context& api, const Request& request, const Respond& respond);

}  // namespace sluice::admin::handlers

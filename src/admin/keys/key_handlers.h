// SPDX-License-Identifier: Apache-2.0
#pragma once

// The routes `keys:*`. The handlers follow the rules of handlers.h.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

void ListKeys(Context& api, const Request& request, const Respond& respond);

/// `keys:update`, `keys:pause`, `keys:resume`, `keys:retry` and `keys:erase`. A call does a bounded
/// amount of work. If more is left, the client repeats it with the page token of the response.
void ActOnKey(Context& api, const Request& request, const Respond& respond);

}  // namespace sluice::admin::handlers

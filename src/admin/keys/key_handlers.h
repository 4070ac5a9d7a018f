// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handlers for the routes `keys:*`, which list and change the keys of a queue.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

AsyncResponse ListKeys(Context& api, const Request& request, Steps& steps);

/// Handles `keys:update`, `keys:pause`, `keys:resume`, `keys:retry` and `keys:erase`. A call does a
/// bounded amount of work. If work remains, the client repeats the call with the page token from
/// the response.
AsyncResponse ActOnKey(Context& api, const Request& request, Steps& steps);

}  // namespace sluice::admin::handlers

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handler that lists the history of finished tasks.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

/// Handles `tasks:history`.
AsyncResponse ListHistory(Context& api, const Request& request, Steps& steps);

}  // namespace sluice::admin::handlers

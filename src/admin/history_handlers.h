// SPDX-License-Identifier: Apache-2.0
#pragma once

// The routes that read the history of finished tasks. They follow the rules of handlers.h.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

/// `tasks:history`
void ListHistory(Context& api, const Request& request, const Respond& respond);

}  // namespace sluice::admin::handlers

// SPDX-License-Identifier: Apache-2.0
#pragma once

// `tasks:find` searches the waiting tasks, the dead letters and the history of all queues that the
// caller may read for one task id, and for the copies that replays and redrives have made of it.
// The handler follows the rules of handlers.h.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

void FindTasks(Context& api, const Request& request, const Respond& respond);

}  // namespace sluice::admin::handlers

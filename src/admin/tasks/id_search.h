// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements `tasks:find`, which looks for one task id, and for the copies that replays and
// redrives have made of that task. It searches the waiting tasks, the dead letters and the history
// of every queue that the caller may read. It also looks for the hash of the id, because
// `sluice sink` hashes the ids of its tasks. queue_search.h has the search for a text in one queue.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

AsyncResponse FindTasks(Context& api, const Request& request, Steps& steps);

}  // namespace sluice::admin::handlers

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The routes of bulk actions. A client first reads all pages of `tasks:select`, which gives it the
// count, and then passes the ids of each page to the action's route. The server keeps no state in
// between, and each call can be repeated. The handlers follow the rules of handlers.h.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

void SelectTasks(Context& api, const Request& request, const Respond& respond);
void DeleteTasks(Context& api, const Request& request, const Respond& respond);
void ExpediteTasks(Context& api, const Request& request, const Respond& respond);
void ReplayTasks(Context& api, const Request& request, const Respond& respond);

/// Tells how many of these entries a replay with this id would skip, and changes nothing.
void CountEarlierReplays(const Context& api, const QueueName& queue, const std::string& replay_id,
                         const std::vector<std::string>& ids, const Respond& respond,
                         std::function<void(std::uint64_t)> then);

}  // namespace sluice::admin::handlers

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The handlers for bulk actions, which change many tasks at once. A client first reads all pages of
// `tasks:select`, from which it learns how many tasks are affected. It then passes the ids of each
// page to the call that performs the action. The server keeps no state between these calls, and
// each call is safe to repeat.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include "admin/handlers.h"

namespace sluice::admin::handlers {

AsyncResponse SelectTasks(Context& api, const Request& request, Steps& steps);
AsyncResponse DeleteTasks(Context& api, const Request& request, Steps& steps);
AsyncResponse ExpediteTasks(Context& api, const Request& request, Steps& steps);
AsyncResponse ReplayTasks(Context& api, const Request& request, Steps& steps);

/// Counts the history entries in `ids` that were already copied under `replay_id`. A replay skips
/// these entries, so that repeating its calls makes no second copies. The `replay_id` identifies
/// one replay across its calls. Changes nothing.
AsyncOr<std::uint64_t> CountEarlierReplays(Steps& steps, const QueueName& queue,
                                           const std::string& replay_id,
                                           const std::vector<std::string>& ids);

}  // namespace sluice::admin::handlers

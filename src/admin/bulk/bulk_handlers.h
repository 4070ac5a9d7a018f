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

void SelectTasks(Context& api, const Request& request, const Respond& respond);
void DeleteTasks(Context& api, const Request& request, const Respond& respond);
void ExpediteTasks(Context& api, const Request& request, const Respond& respond);
void ReplayTasks(Context& api, const Request& request, const Respond& respond);

/// Counts the history entries in `ids` that were already copied under `replay_id`, and passes the
/// count to `then`. A replay skips these entries, so that repeating its calls makes no second
/// copies. The `replay_id` identifies one replay across its calls. Changes nothing. Errors go to
/// `respond`.
void CountEarlierReplays(const Context& api, const QueueName& queue, const std::string& replay_id,
                         const std::vector<std::string>& ids, const Respond& respond,
                         std::function<void(std::uint64_t)> then);

}  // namespace sluice::admin::handlers

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Chooses which history entry to replay for a task that has ended more than once.
//
// If a dead letter is redriven and fails again, the task has several entries in the history. A
// replay must copy only one entry, because each copy gets its own `webhook-id` header, so the
// receiver could not recognize the other copies as duplicates. The replay takes the latest entry,
// which belongs to the current dead letter. That way, a later `keys:retry`, which redrives the dead
// letters of a key, can tell that this dead letter has already been copied, and skips it.
//
// Threading: any thread may call the function. The callbacks run on the worker (a shared thread
// pool).
// Failure: errors go to `respond`.

#include <functional>

#include "admin/bulk/bulk_handlers.h"
#include "engine/history_query.h"

namespace sluice::admin::handlers {

/// Removes a row from `page` if `query` also selects a later entry for the same task, on this page
/// or any other. Then calls `then` with the remaining page.
void KeepLatestEntries(const Context& api, const engine::HistoryQuery& query,
                       engine::HistoryPage page, const Respond& respond,
                       const std::function<void(const engine::HistoryPage&)>& then);

}  // namespace sluice::admin::handlers

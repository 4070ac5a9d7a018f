// SPDX-License-Identifier: Apache-2.0
#pragma once

// Chooses the history entries for a bulk replay of failed tasks.
//
// A task that was redriven has had another chance, perhaps with a corrected request, so the
// replay leaves its failure out. If it has failed again, it has several entries in the history. A
// replay must copy only one entry, because each copy gets its own `webhook-id` header, so the
// receiver could not recognize the other copies as duplicates. The replay takes the latest entry,
// which belongs to the current dead letter. That way, a later `keys:retry`, which redrives the dead
// letters of a key, can tell that this dead letter has already been copied, and skips it.
//
// Threading: any thread may call the function. The callbacks run on the worker (a shared thread
// pool).
// Failure: errors go to `respond`.

#include <cstdint>
#include <functional>
#include <set>

#include "admin/bulk/bulk_handlers.h"
#include "engine/history_query.h"

namespace sluice::admin::handlers {

struct FailedEntries {
  engine::HistoryPage page;
  std::uint64_t redriven = 0;      // the tasks that were removed from `page`, each counted once
  std::uint64_t dead_letters = 0;  // the replayable rows of `page` that still have a dead letter
};

/// Removes the rows of tasks that were redriven from `page`, which is a result of `query`.
///
/// Nothing marks an edit that keeps the name, or a corrected task that its sender has created
/// again. So a task counts as redriven if its dead letter is gone, and a later task with its name
/// or its new id waits or is in the history. A purge leaves no such entry, and so undoes a redrive.
void LeaveOutRedriven(const Context& api, const engine::HistoryQuery& query,
                      engine::HistoryPage page, const Respond& respond,
                      std::function<void(const FailedEntries&)> then);

/// Finds the same rows in any page of the history of `queue`, also if they lack their request.
void FindRedriven(const Context& api, const QueueName& queue, const engine::HistoryPage& page,
                  const Respond& respond,
                  std::function<void(const std::set<engine::HistoryNumber>&)> then);

}  // namespace sluice::admin::handlers

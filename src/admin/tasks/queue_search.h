// SPDX-License-Identifier: Apache-2.0
#pragma once

// Searches one queue for a text. This implements `tasks:search`, and `tasks:history` with `search`.
//
// There is no index for text, so the search reads the tasks in steps. It compares them on the
// worker (a shared thread pool), which leaves the engine's threads free for deliveries. One call
// takes a bounded number of steps, so its page may be empty without being the last.
//
// Threading, ownership and failure: the rules in handlers.h apply.

#include <cstddef>
#include <string>

#include "admin/handlers.h"
#include "admin/tasks/task_selection.h"
#include "responses/tasks.h"

namespace sluice::admin::handlers {

inline constexpr std::size_t kSearchStepsPerCall = 25;
inline constexpr std::size_t kWaitingTasksPerSearchStep = 2000;
inline constexpr std::size_t kEntriesPerSearchStep = 4000;

struct SearchQuery {
  /// The queue, key and other criteria. The outcome and the time range apply only to the history.
  TaskSelection selection;
  std::string text;  // Must have passed CheckSearchText.
  std::size_t page_size = 0;
  bool is_history_only = false;
};

/// Runs one call of a search with the permissions of the request's caller.
AsyncOr<responses::SearchedTasks> SearchQueue(const Context& api, const Request& request,
                                              Steps& steps, const SearchQuery& query);

/// Handles `tasks:search`.
AsyncResponse SearchTasks(Context& api, const Request& request, Steps& steps);

}  // namespace sluice::admin::handlers

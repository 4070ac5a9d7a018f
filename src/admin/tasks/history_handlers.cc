// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/history_handlers.h"

#include <algorithm>
#include <utility>

#include "admin/bulk/failed_entries.h"
#include "admin/explain/ended_task.h"
#include "admin/tasks/queue_search.h"
#include "admin/tasks/search_text.h"
#include "admin/tasks/task_list.h"
#include "admin/tasks/task_selection.h"
#include "base/value_text.h"

namespace sluice::admin::handlers {
namespace {

constexpr std::size_t kHistoryPageDefault = 50;
constexpr std::size_t kHistoryPageMax = 1000;

responses::TaskHistory HistoryResponse(const engine::HistoryPage& page,
                                       const UnreplayedFailures& failures, Time now) {
  responses::TaskHistory result{.now = TimeText(now), .enabled = page.is_enabled};
  for (const engine::HistoryRow& row : page.rows) {
    result.tasks.push_back(FinishedTaskResponse(row));
    const auto failure = failures.find(row.number);
    if (failure != failures.end() && failure->second == WhyNotReplayed::kWasRedriven)
      result.tasks.back().redriven = true;
  }
  if (page.kept_since) result.kept_since = TimeText(*page.kept_since);
  if (page.next != 0) result.next_page_token = std::to_string(page.next);
  return result;
}

responses::TaskHistory HistoryResponse(responses::SearchedTasks page) {
  return {.now = page.now,
          .enabled = page.searched.history_enabled.value_or(false),
          .tasks = std::move(page.tasks),
          .kept_since = page.searched.kept_since,
          .next_page_token = page.next_page_token,
          .searched = page.searched};
}

}  // namespace

AsyncResponse ListHistory(Context& api, const Request& request, Steps& steps) {
  requests::ListHistory fields;
  SLUICE_CO_RETURN_IF_ERROR(ParseRequest(request.body, &fields));
  SLUICE_CO_ASSIGN_OR_RETURN(const TaskSelection selection, TaskSelection::Parse(fields));
  SLUICE_CO_ASSIGN_OR_RETURN(const std::size_t size,
                             PageSize(fields.page_size, kHistoryPageDefault, kHistoryPageMax));
  if (fields.search) {
    SLUICE_CO_RETURN_IF_ERROR(CheckSearchText("search", *fields.search));
    const SearchQuery search{selection, *fields.search, std::min(size, kTaskPageMax),
                             /*is_history_only=*/true};
    SLUICE_CO_ASSIGN_OR_RETURN(auto found, co_await SearchQueue(api, request, steps, search));
    co_return OkResponse(HistoryResponse(std::move(found)));
  }
  SLUICE_CO_ASSIGN_OR_RETURN(engine::HistoryQuery query, selection.ToHistoryQuery(size));
  SLUICE_CO_ASSIGN_OR_RETURN(const auto page, co_await steps.Run<engine::HistoryPage>(
                                                  engine::ReadHistory{std::move(query)}));
  SLUICE_CO_ASSIGN_OR_RETURN(const auto failures, co_await FindUnreplayedFailures(steps, page));
  co_return OkResponse(HistoryResponse(page, failures, steps.now()));
}

}  // namespace sluice::admin::handlers

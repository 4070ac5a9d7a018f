// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/history_handlers.h"

#include "admin/explain/ended_task.h"
#include "admin/submit_all.h"
#include "admin/tasks/task_selection.h"
#include "base/value_text.h"

namespace sluice::admin::handlers {
namespace {

constexpr std::size_t kHistoryPageDefault = 50;
constexpr std::size_t kHistoryPageMax = 1000;

StatusOr<engine::HistoryQuery> ParseHistoryRequest(std::string_view body) {
  requests::ListHistory fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  SLUICE_ASSIGN_OR_RETURN(const TaskSelection selection, TaskSelection::Parse(fields));
  SLUICE_ASSIGN_OR_RETURN(const std::size_t size,
                          PageSize(fields.page_size, kHistoryPageDefault, kHistoryPageMax));
  return selection.ToHistoryQuery(size);
}

responses::TaskHistory HistoryResponse(const engine::HistoryPage& page, Time now) {
  responses::TaskHistory result{.now = TimeText(now), .enabled = page.is_enabled};
  for (const engine::HistoryRow& row : page.rows) result.tasks.push_back(FinishedTaskResponse(row));
  if (page.kept_since) result.kept_since = TimeText(*page.kept_since);
  if (page.next != 0) result.next_page_token = std::to_string(page.next);
  return result;
}

}  // namespace

void ListHistory(Context& api, const Request& request, const Respond& respond) {
  StatusOr<engine::HistoryQuery> query = ParseHistoryRequest(request.body);
  if (!query.ok()) return respond(ErrorResponse(query.status()));
  SubmitOne<engine::HistoryPage>(
      api, engine::ReadHistory{*std::move(query)}, respond,
      [&api, respond](const engine::HistoryPage& page) {
        respond(OkResponse(HistoryResponse(page, api.parts.engine->now())));
      });
}

}  // namespace sluice::admin::handlers

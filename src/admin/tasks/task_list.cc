// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/task_list.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <variant>
#include <vector>

#include "admin/explain/ended_task.h"
#include "base/redact.h"
#include "base/text.h"
#include "base/value_text.h"
#include "core/tasks/flows/task_key.h"

namespace sluice::admin {
namespace {

constexpr std::size_t kTasksPerStep = 500;

bool IsSelected(const TaskListRequest& request, const core::Task& task, Time now) {
  if (request.state && StateOf(task, now) != *request.state) return false;
  if (!request.key.empty() &&
      core::NamedKeyOf(task.body->request, task.queue_targets) != request.key)
    return false;
  return request.filter.Matches(task.body->task_id) ||
         request.filter.Matches(task.body->request.url);
}

responses::TaskPage CompletedPage(const TaskListRequest& request,
                                  const std::vector<core::CompletedTask>& tasks, Time now) {
  responses::TaskPage result;
  result.now = TimeText(now);
  std::size_t position = 0;  // among those that match
  for (const core::CompletedTask& task : tasks) {
    // A search must not let a reader guess what is hidden.
    const std::string url = task.has_key_url ? HideCredentialsInUrl(task.url) : task.url;
    if (!request.filter.Matches(task.task_id) && !request.filter.Matches(url)) continue;
    if (!request.key.empty() && task.key != request.key) continue;
    if (result.tasks.size() == request.page_size) {
      result.next_page_token = std::to_string(position);
      break;
    }
    if (position++ < request.after) continue;
    result.tasks.push_back(CompletedTaskResponse(request.queue, task));
  }
  return result;
}

/// Returns the selected tasks for one page. Advances `request.after` to where the next page begins,
/// or sets it to 0 if there is none.
AsyncOr<std::vector<TaskName>> FindListedTasks(Steps& steps, TaskListRequest& request) {
  std::vector<TaskName> names;
  std::size_t read_count = 0;
  do {
    const engine::ListTasks list{request.queue, request.after, kTasksPerStep};
    SLUICE_CO_ASSIGN_OR_RETURN(const auto page, co_await steps.Run<engine::TaskPage>(list));
    const Time now = steps.now();
    request.after = page.next_after;
    for (const core::Task& task : page.tasks) {
      if (!IsSelected(request, task, now)) continue;
      names.push_back({request.queue, task.body->task_id});
      if (names.size() == request.page_size) {
        const bool is_last = &task == &page.tasks.back() && page.next_after == 0;
        request.after = is_last ? 0 : task.body->sequence;
        co_return names;
      }
    }
    // An empty page has read many tasks that ended; it counts as a full one.
    read_count += page.tasks.empty() ? kTasksPerStep : page.tasks.size();
  } while (request.after != 0 && read_count < kTasksReadMax);
  co_return names;
}

}  // namespace

StatusOr<TaskListRequest> TaskListRequest::Parse(std::string_view body) {
  requests::ListTasks fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  TaskListRequest request;
  SLUICE_ASSIGN_OR_RETURN(request.queue, QueueName::Parse(fields.queue));
  request.filter = TextFilter(fields.filter.value_or(""));
  request.key = fields.key.value_or("");
  const std::string state = fields.state.value_or("");
  if (!state.empty()) {
    const StatusOr<std::size_t> index = ParseChoice(state, kTaskStates);
    if (!index.ok()) return InvalidArgument("state: {}", Message(index.status()));
    request.state = static_cast<TaskState>(*index);
  }
  SLUICE_ASSIGN_OR_RETURN(request.page_size,
                          PageSize(fields.page_size, kTaskPageDefault, kTaskPageMax));
  const std::string token = fields.page_token.value_or("");
  if (!token.empty()) {
    const auto after = ParseNumber<core::Sequence>(token);
    if (!after) return InvalidArgument("page_token: \"{}\" was not issued by this server", token);
    request.after = *after;
  }
  return request;
}

AsyncResponse ListTasks(Steps& steps, std::string_view body, ResponseAccess responses) {
  SLUICE_CO_ASSIGN_OR_RETURN(TaskListRequest request, TaskListRequest::Parse(body));
  if (request.state == TaskState::kCompleted) {
    SLUICE_CO_ASSIGN_OR_RETURN(const auto tasks,
                               co_await steps.Run<std::vector<core::CompletedTask>>(
                                   engine::ListCompletedTasks{request.queue}));
    co_return OkResponse(CompletedPage(request, tasks, steps.now()));
  }
  SLUICE_CO_ASSIGN_OR_RETURN(const auto names, co_await FindListedTasks(steps, request));
  std::vector<engine::Command> commands;
  commands.reserve(names.size());
  for (const TaskName& name : names) commands.emplace_back(engine::ExplainTask{name});
  const Replies replies = co_await steps.RunAll(std::move(commands));
  const Time now = steps.now();
  responses::TaskPage page{.now = TimeText(now)};
  for (const auto& [name, reply] : std::views::zip(names, replies)) {
    if (!reply.ok()) continue;  // it ended meanwhile
    page.tasks.push_back(TaskResponse(name, std::get<core::Explanation>(*reply), now, responses));
    page.tasks.back().now.reset();
  }
  if (request.after != 0) page.next_page_token = std::to_string(request.after);
  co_return OkResponse(page);
}

}  // namespace sluice::admin

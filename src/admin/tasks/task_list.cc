// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/task_list.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "admin/explain/ended_task.h"
#include "admin/submit_all.h"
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

void ListCompleted(const TaskListRequest& request, engine::Engine& engine, env::Executor& worker,
                   const Respond& respond) {
  SubmitAll(engine, worker, Commands(engine::ListCompletedTasks{request.queue}),
            [&engine, request, respond](const std::vector<engine::Reply>& replies) {
              if (!replies[0].ok()) return respond(ErrorResponse(replies[0].status()));
              const auto& tasks = std::get<std::vector<core::CompletedTask>>(*replies[0]);
              respond(OkResponse(CompletedPage(request, tasks, engine.now())));
            });
}

/// A running call. Its callbacks keep it alive.
class RunningList : public std::enable_shared_from_this<RunningList> {
 public:
  RunningList(TaskListRequest request, engine::Engine& engine, env::Executor& worker,
              Respond respond)
      : request_(std::move(request)),
        engine_(engine),
        worker_(worker),
        respond_(std::move(respond)) {}

  void Step() {
    engine_.Submit(engine::ListTasks{request_.queue, request_.after, kTasksPerStep},
                   [self = shared_from_this()](engine::Reply reply) {
                     const auto shared = std::make_shared<engine::Reply>(std::move(reply));
                     self->worker_.Post([self, shared] { self->OnPage(*shared); });
                   });
  }

 private:
  void OnPage(const engine::Reply& reply) {
    if (!reply.ok()) return respond_(ErrorResponse(reply.status()));
    const auto& page = std::get<engine::TaskPage>(*reply);
    const Time now = engine_.now();
    request_.after = page.next_after;
    for (const core::Task& task : page.tasks) {
      ++read_count_;
      if (!IsSelected(request_, task, now)) continue;
      names_.push_back({request_.queue, task.body->task_id});
      if (names_.size() == request_.page_size) {
        const bool is_last = &task == &page.tasks.back() && page.next_after == 0;
        request_.after = is_last ? 0 : task.body->sequence;
        return Explain();
      }
    }
    // An empty page has read many tasks that ended; it counts as a full one.
    if (page.tasks.empty()) read_count_ += kTasksPerStep;
    if (request_.after == 0 || read_count_ >= kTasksReadMax) return Explain();
    Step();
  }

  void Explain() {
    std::vector<engine::Command> commands;
    commands.reserve(names_.size());
    for (const TaskName& name : names_) commands.emplace_back(engine::ExplainTask{name});
    SubmitAll(engine_, worker_, std::move(commands),
              [self = shared_from_this()](const std::vector<engine::Reply>& replies) {
                self->respond_(OkResponse(self->PageOf(replies)));
              });
  }

  [[nodiscard]] responses::TaskPage PageOf(const std::vector<engine::Reply>& replies) const {
    const Time now = engine_.now();
    responses::TaskPage page{.now = TimeText(now)};
    for (std::size_t i = 0; i < replies.size(); ++i) {
      if (!replies[i].ok()) continue;  // it ended meanwhile
      responses::Task row = TaskResponse(names_[i], std::get<core::Explanation>(*replies[i]), now,
                                         request_.responses);
      row.now.reset();
      page.tasks.push_back(std::move(row));
    }
    if (request_.after != 0) page.next_page_token = std::to_string(request_.after);
    return page;
  }

  TaskListRequest request_;
  engine::Engine& engine_;
  env::Executor& worker_;
  const Respond respond_;
  std::vector<TaskName> names_;  // of the selected tasks
  std::size_t read_count_ = 0;
};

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

void ListTasks(std::string_view body, engine::Engine& engine, env::Executor& worker,
               const Respond& respond, ResponseAccess responses) {
  StatusOr<TaskListRequest> request = TaskListRequest::Parse(body);
  if (!request.ok()) return respond(ErrorResponse(request.status()));
  if (request->state == TaskState::kCompleted)
    return ListCompleted(*request, engine, worker, respond);
  request->responses = responses;
  std::make_shared<RunningList>(*std::move(request), engine, worker, respond)->Step();
}

}  // namespace sluice::admin

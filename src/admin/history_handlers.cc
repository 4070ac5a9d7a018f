// SPDX-License-Identifier: Apache-2.0
#include "admin/history_handlers.h"

#include <nlohmann/json.hpp>

#include "admin/explain/ended_task.h"
#include "admin/explain/task.h"
#include "admin/submit_all.h"
#include "admin/task_selection.h"
#include "base/value_text.h"

namespace sluice::admin::handlers {
namespace {

constexpr std::size_t kHistoryPageDefault = 50;
constexpr std::size_t kHistoryPageMax = 1000;
constexpr std::size_t kQueuesPerSearchStep = 200;

StatusOr<engine::HistoryQuery> ParseHistoryRequest(std::string_view body) {
  SLUICE_ASSIGN_OR_RETURN(
      const nlohmann::json json,
      ParseObject(body, {"queue", "key", "outcome", "from", "before", "page_size", "page_token"}));
  SLUICE_ASSIGN_OR_RETURN(const TaskSelection selection, TaskSelection::Parse(json));
  SLUICE_ASSIGN_OR_RETURN(const std::size_t size,
                          PageSize(json, kHistoryPageDefault, kHistoryPageMax));
  return selection.ToHistoryQuery(size);
}

responses::TaskHistory HistoryResponse(const engine::HistoryPage& page, Time now) {
  responses::TaskHistory result{.now = TimeText(now), .enabled = page.is_enabled};
  for (const engine::HistoryRow& row : page.rows) result.tasks.push_back(FinishedTaskResponse(row));
  if (page.kept_since) result.kept_since = TimeText(*page.kept_since);
  if (page.next != 0) result.next_page_token = std::to_string(page.next);
  return result;
}

StatusOr<std::string> ParseFindRequest(std::string_view body) {
  SLUICE_ASSIGN_OR_RETURN(const nlohmann::json json, ParseObject(body, {"id"}));
  SLUICE_ASSIGN_OR_RETURN(std::string id, OptionalText(json, "id"));
  if (TaskName::Parse("projects/p/locations/l/queues/q/tasks/" + id).ok()) return id;
  return InvalidArgument("id: a task id has 1 to {} letters, digits, hyphens or underscores",
                         kTaskIdLengthMax);
}

/// A running search, which takes some queues at a time. Its callbacks keep it alive.
class IdSearch : public std::enable_shared_from_this<IdSearch> {
 public:
  IdSearch(const Context& api, Request request, std::string id, Respond respond)
      : api_(api), request_(std::move(request)), id_(std::move(id)), respond_(std::move(respond)) {}

  void Step() {
    SubmitOne<std::vector<engine::NamedStats>>(
        api_, engine::CollectStats{.after = after_, .count_max = kQueuesPerSearchStep}, respond_,
        std::bind_front(&IdSearch::OnQueues, shared_from_this()));
  }

 private:
  void OnQueues(const std::vector<engine::NamedStats>& all) {
    if (all.empty()) {
      return respond_(
          OkResponse(responses::FoundTasks{TimeText(api_.parts.engine->now()), std::move(found_)}));
    }
    after_ = all.back().name;
    queues_.clear();
    std::vector<engine::Command> commands;
    for (const engine::NamedStats& queue : all) {
      if (!Allows(api_, request_, "cloudtasks.tasks.list", queue.name.ToString())) continue;
      queues_.push_back(queue.name);
      commands.emplace_back(engine::ExplainTask{{queue.name, id_}});
    }
    if (queues_.empty()) return Step();
    Submit(std::move(commands), &IdSearch::OnLiveTasks);
  }

  // The history comes second, so that a task which ends during the search is not missed.
  void OnLiveTasks(const std::vector<engine::Reply>& replies) {
    engine::HistoryQuery query{.task_ids = {id_}};
    for (std::size_t i = 0; i < replies.size(); ++i) {
      if (!replies[i].ok()) {
        query.queues.push_back(queues_[i]);
        continue;
      }
      found_.push_back(TaskResponse({queues_[i], id_}, std::get<core::Explanation>(*replies[i]),
                                    api_.parts.engine->now(),
                                    ResponseAccessOf(api_, request_, queues_[i].ToString())));
    }
    if (query.queues.empty()) return Step();
    Submit(Commands(engine::ReadHistory{std::move(query)}), &IdSearch::OnFinishedTasks);
  }

  void OnFinishedTasks(const std::vector<engine::Reply>& replies) {
    if (!replies[0].ok()) return Step();  // the queues have been deleted
    for (const engine::HistoryRow& row : std::get<engine::HistoryPage>(*replies[0]).rows) {
      found_.push_back(FinishedTaskResponse(row));
    }
    Step();
  }

  /// `next` gets no error other than NOT_FOUND.
  void Submit(std::vector<engine::Command> commands,
              void (IdSearch::*next)(const std::vector<engine::Reply>&)) {
    SubmitAll(*api_.parts.engine, *api_.parts.worker, std::move(commands),
              [self = shared_from_this(), next](const std::vector<engine::Reply>& replies) {
                const Status error = FirstErrorExceptNotFound(replies);
                error.ok() ? (*self.*next)(replies) : self->respond_(ErrorResponse(error));
              });
  }

  const Context& api_;
  const Request request_;
  const std::string id_;
  const Respond respond_;
  std::optional<QueueName> after_;
  std::vector<QueueName> queues_;  // of the current step
  std::vector<responses::Task> found_;
};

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

void FindTasks(Context& api, const Request& request, const Respond& respond) {
  StatusOr<std::string> id = ParseFindRequest(request.body);
  if (!id.ok()) return respond(ErrorResponse(id.status()));
  std::make_shared<IdSearch>(api, request, *std::move(id), respond)->Step();
}

}  // namespace sluice::admin::handlers

// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/id_search.h"

#include <map>
#include <ranges>
#include <set>

#include "admin/explain/ended_task.h"
#include "admin/explain/task.h"
#include "admin/tasks/search_text.h"
#include "base/value_text.h"

namespace sluice::admin::handlers {
namespace {

constexpr std::size_t kQueuesPerSearchStep = 100;

/// Returns the ids that the task can have.
StatusOr<std::vector<std::string>> ParseFindRequest(std::string_view body) {
  requests::FindTasks fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  SLUICE_RETURN_IF_ERROR(CheckSearchText("id", fields.id));
  std::vector<std::string> ids = {HashedTaskId(fields.id)};
  if (TaskName::Parse("projects/p/locations/l/queues/q/tasks/" + fields.id).ok()) {
    ids.push_back(fields.id);
  }
  return ids;
}

/// Collects what the search finds, and keeps only the latest task of each name.
class IdSearch {
 public:
  IdSearch(const Context& api, const Request& request, Steps& steps)
      : api_(api), request_(request), steps_(steps) {}

  /// Looks in the order in which a task passes through the places, so that one which ends during
  /// the search is not missed. With `finds_copies`, it returns the names of the tasks' copies.
  AsyncOr<std::vector<TaskName>> Find(const std::vector<TaskName>& names, bool finds_copies) {
    if (names.empty()) co_return std::vector<TaskName>();
    SLUICE_CO_RETURN_IF_ERROR(co_await FindLiveTasks(names));
    std::set<QueueName> queues;
    std::set<std::string> ids;
    for (const TaskName& name : names) {
      queues.insert(name.queue);
      ids.insert(name.task_id);
    }
    const engine::ReadHistory read{{.queues = {queues.begin(), queues.end()},
                                    .task_ids = {ids.begin(), ids.end()},
                                    .finds_copies = finds_copies}};
    const StatusOr<engine::HistoryPage> page = co_await steps_.Run<engine::HistoryPage>(read);
    if (absl::IsNotFound(page.status())) co_return std::vector<TaskName>();  // the queues are gone
    SLUICE_CO_RETURN_IF_ERROR(page.status());
    AddFinishedTasks(names, *page);
    SLUICE_CO_RETURN_IF_ERROR(co_await FindDeadLetters(names));
    co_return page->copies;
  }

  /// Tasks with another id than `ids` are listed as copies.
  responses::FoundTasks TakeResult(const std::vector<std::string>& ids) {
    std::multimap<core::Sequence, responses::Task> copies;
    for (auto& [name, latest] : found_) {
      if (std::ranges::contains(ids, name.substr(name.rfind('/') + 1))) {
        result_.tasks.push_back(std::move(latest.task));
      } else {
        copies.emplace(latest.sequence, std::move(latest.task));
      }
    }
    for (auto& [sequence, copy] : copies) result_.copies.push_back(std::move(copy));
    result_.now = TimeText(steps_.now());
    return std::move(result_);
  }

 private:
  struct Latest {
    core::Sequence sequence = 0;
    responses::Task task;
  };

  AsyncStatus FindLiveTasks(const std::vector<TaskName>& names) {
    std::vector<engine::Command> commands;
    commands.reserve(names.size());
    for (const TaskName& name : names) commands.emplace_back(engine::ExplainTask{name});
    const Replies replies = co_await steps_.RunAll(std::move(commands));
    SLUICE_CO_RETURN_IF_ERROR(FirstErrorExceptNotFound(replies));
    for (const auto& [name, reply] : std::views::zip(names, replies)) {
      if (!reply.ok()) continue;
      const auto& live = std::get<core::Explanation>(*reply);
      Add(live.task.body->sequence,
          TaskResponse(name, live, steps_.now(), ResponsesOf(name.queue)));
    }
    co_return Status();
  }

  void AddFinishedTasks(const std::vector<TaskName>& names, const engine::HistoryPage& page) {
    result_.history_enabled = page.is_enabled;
    if (page.kept_since) result_.kept_since = TimeText(*page.kept_since);
    for (const engine::HistoryRow& row : page.rows) {
      const auto is_wanted = [&row](const TaskName& name) {
        return name.queue == row.queue && name.task_id == row.entry.task_id;
      };
      if (std::ranges::none_of(names, is_wanted)) continue;
      Add(row.entry.sequence,
          FinishedTaskResponse(row, May("cloudtasks.tasks.fullView", row.queue)));
    }
  }

  AsyncStatus FindDeadLetters(const std::vector<TaskName>& names) {
    std::vector<engine::ListDeadLetters> reads;  // the next step of each unfinished name
    for (const TaskName& name : names) {
      if (!May("sluice.deadLetters.list", name.queue)) continue;
      reads.push_back(
          {name.queue, {.count_max = engine::kCopiesFoundMax, .task_ids = {name.task_id}}});
    }
    while (!reads.empty()) {
      const Replies replies = co_await steps_.RunAll({reads.begin(), reads.end()});
      SLUICE_CO_RETURN_IF_ERROR(FirstErrorExceptNotFound(replies));
      std::vector<engine::ListDeadLetters> sent = std::exchange(reads, {});
      for (auto [read, reply] : std::views::zip(sent, replies)) {
        if (!reply.ok()) continue;
        auto& [queue, selection] = read;
        const std::string& id = selection.task_ids.front();
        const auto& step = std::get<core::DeadLetterStep>(*reply);
        for (const core::DeadLetter& letter : step.letters) {
          const core::TaskBody& body = *letter.task.body;
          if (body.task_id != id && core::OriginalId(body) != id) continue;
          Add(body.sequence, ExplainDeadLetter(queue, letter, steps_.now(), ResponsesOf(queue)));
        }
        selection.after = step.next;
        selection.count_max -= step.letters.size();
        if (step.next && selection.count_max > 0) reads.push_back(std::move(read));
      }
    }
    co_return Status();
  }

  void Add(core::Sequence sequence, responses::Task task) {
    const auto [found, is_new] = found_.try_emplace(task.name);
    Latest& latest = found->second;
    if (!is_new && sequence < latest.sequence) return;
    if (sequence == latest.sequence && task.dead_letter && latest.task.history_id) {
      if (!latest.task.dead_letter) latest.task.summary += "; it is a dead letter";
      latest.task.dead_letter = std::move(task.dead_letter);
    } else if (sequence != latest.sequence || !latest.task.dead_letter) {
      latest = {sequence, std::move(task)};
    }
  }

  [[nodiscard]] bool May(std::string_view permission, const QueueName& queue) const {
    return Allows(api_, request_, permission, queue.ToString());
  }
  [[nodiscard]] ResponseAccess ResponsesOf(const QueueName& queue) const {
    return ResponseAccessOf(api_, request_, queue.ToString());
  }

  const Context& api_;
  const Request& request_;
  Steps& steps_;
  std::map<std::string, Latest> found_;  // by name
  responses::FoundTasks result_;
};

}  // namespace

AsyncResponse FindTasks(Context& api, const Request& request, Steps& steps) {
  SLUICE_CO_ASSIGN_OR_RETURN(const std::vector<std::string> ids, ParseFindRequest(request.body));
  IdSearch search(api, request, steps);
  for (engine::CollectStats next{.count_max = kQueuesPerSearchStep};;) {
    SLUICE_CO_ASSIGN_OR_RETURN(const auto queues,
                               co_await steps.Run<std::vector<engine::NamedStats>>(next));
    if (queues.empty()) co_return OkResponse(search.TakeResult(ids));
    next.after = queues.back().name;
    std::vector<TaskName> names;
    for (const engine::NamedStats& queue : queues) {
      if (!Allows(api, request, "cloudtasks.tasks.list", queue.name.ToString())) continue;
      for (const std::string& id : ids) names.push_back({queue.name, id});
    }
    SLUICE_CO_ASSIGN_OR_RETURN(const auto copies,
                               co_await search.Find(names, /*finds_copies=*/true));
    SLUICE_CO_RETURN_IF_ERROR((co_await search.Find(copies, /*finds_copies=*/false)).status());
  }
}

}  // namespace sluice::admin::handlers

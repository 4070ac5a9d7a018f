// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/task_search.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "admin/dead_letters/dead_letter_scan.h"
#include "admin/explain/ended_task.h"
#include "admin/explain/task.h"
#include "admin/submit_all.h"
#include "base/value_text.h"
#include "core/tasks/lifecycle/copies.h"

namespace sluice::admin {
namespace {

/// The latest task that a redrive or an edit has made of a failed task under another id.
std::optional<TaskName> RedrivenAs(const core::HistoryEntry& entry,
                                   const std::vector<TaskName>& copies) {
  if (entry.end != core::TaskEnd::kExhausted && entry.end != core::TaskEnd::kExpired)
    return std::nullopt;
  const auto found = std::ranges::find_if(copies, [](const TaskName& copy) {
    return copy.task_id.find(core::kReplayMark) == std::string::npos;
  });
  return found == copies.end() ? std::nullopt : std::optional(*found);
}

/// A running search, whose steps are defined in order. Its callbacks keep it alive.
class TaskSearch : public std::enable_shared_from_this<TaskSearch> {
 public:
  TaskSearch(TaskName name, ResponseAccess responses, bool shows_request, engine::Engine& engine,
             env::Executor& worker, Respond respond)
      : name_(std::move(name)),
        responses_(responses),
        shows_request_(shows_request),
        engine_(engine),
        worker_(worker),
        respond_(std::move(respond)) {}

  void Begin() { Submit(engine::ExplainTask{name_}, &TaskSearch::OnLiveTask); }

 private:
  void OnLiveTask(const engine::Reply& reply) {
    if (reply.ok()) {
      const auto& found = std::get<core::Explanation>(*reply);
      return respond_(OkResponse(TaskResponse(name_, found, engine_.now(), responses_)));
    }
    if (!absl::IsNotFound(reply.status())) return respond_(ErrorResponse(reply.status()));
    not_found_ = reply.status();
    Submit(
        engine::ReadHistory{
            {.queues = {name_.queue}, .task_ids = {name_.task_id}, .finds_copies = true}},
        &TaskSearch::OnHistory);
  }

  void OnHistory(const engine::Reply& reply) {
    if (!reply.ok()) return Finish(reply.status());
    const auto& page = std::get<engine::HistoryPage>(*reply);
    if (!page.rows.empty()) finished_ = page.rows.front();
    if (finished_) redriven_as_ = RedrivenAs(finished_->entry, page.copies);
    history_kept_since_ = page.kept_since;
    Submit(engine::ListCompletedTasks{name_.queue}, &TaskSearch::OnCompletedTasks);
  }

  void OnCompletedTasks(const engine::Reply& reply) {
    if (!reply.ok()) return Finish(reply.status());
    const auto& tasks = std::get<std::vector<core::CompletedTask>>(*reply);
    const auto found = std::ranges::find(tasks, name_.task_id, &core::CompletedTask::task_id);
    core::DeadLetterSelection selection;
    selection.count_max = kLettersPerScanStep;
    selection.task_ids = {name_.task_id};
    if (found != tasks.end() && (!finished_ || finished_->entry.end == core::TaskEnd::kDone)) {
      completed_ = *found;
      selection.ended_from = found->end_time;
    }
    if (finished_) {
      // The history has the latest task of this name, so only that one can be a dead letter.
      selection.sequences = {finished_->entry.sequence};
    }
    const auto self = shared_from_this();
    ScanDeadLetters(
        {name_.queue, selection}, engine_, worker_,
        [self](const core::DeadLetter& letter) {
          if (letter.task.body->task_id == self->name_.task_id) self->letter_ = letter;
          return true;
        },
        [self](const Status& status, std::uint64_t /*dropped*/) { self->Finish(status); });
  }

  void Finish(const Status& status) {
    if (absl::IsNotFound(status)) return respond_(ErrorResponse(status));  // the queue
    if (!status.ok()) {
      return respond_(ErrorResponse(NotFound("{}; ended tasks could not be searched: {}",
                                             Message(not_found_), Message(status))));
    }
    const Time now = engine_.now();
    if (letter_) {
      responses::Task task = ExplainDeadLetter(name_.queue, *letter_, now, responses_);
      if (finished_) {
        task.key = finished_->entry.key();
        task.webhook_id = FinishedTaskResponse(*finished_).webhook_id;
      }
      return respond_(OkResponse(task));
    }
    if (!completed_ && !finished_) return respond_(ErrorResponse(NotInHistory()));
    responses::Task task = finished_ ? FinishedTaskResponse(*finished_, shows_request_)
                                     : CompletedTaskResponse(name_.queue, *completed_);
    if (completed_ && task.url.empty()) {
      task.method = core::MethodName(completed_->method);
      task.url = completed_->url;
      if (completed_->has_key_url) task.has_key_url = true;
      task.sent_url = CompletedTaskResponse(name_.queue, *completed_).sent_url;
    }
    if (redriven_as_) {
      task.redriven_as = redriven_as_->ToString();
      task.summary += fmt::format("; it was redriven as task {}", redriven_as_->task_id);
    }
    task.now = TimeText(now);
    respond_(OkResponse(task));
  }

  [[nodiscard]] Status NotInHistory() const {
    if (!history_kept_since_) return not_found_;
    return NotFound(
        "{}; the history, which begins at {}, has no such task, but it does not name purged tasks",
        Message(not_found_), TimeText(*history_kept_since_));
  }

  void Submit(engine::Command command, void (TaskSearch::*next)(const engine::Reply&)) {
    SubmitAll(engine_, worker_, Commands(std::move(command)),
              [self = shared_from_this(), next](const std::vector<engine::Reply>& replies) {
                (*self.*next)(replies[0]);
              });
  }

  const TaskName name_;
  const ResponseAccess responses_;
  const bool shows_request_;
  engine::Engine& engine_;
  env::Executor& worker_;
  const Respond respond_;
  Status not_found_;  // says whether the task has ever existed
  std::optional<core::CompletedTask> completed_;
  std::optional<engine::HistoryRow> finished_;
  std::optional<TaskName> redriven_as_;
  std::optional<Time> history_kept_since_;
  std::optional<core::DeadLetter> letter_;
};

}  // namespace

void FindAndExplainTask(const TaskName& name, ResponseAccess responses, bool shows_request,
                        engine::Engine& engine, env::Executor& worker, const Respond& respond) {
  std::make_shared<TaskSearch>(name, responses, shows_request, engine, worker, respond)->Begin();
}

}  // namespace sluice::admin

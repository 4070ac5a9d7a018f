// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/task_search.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "admin/dead_letters/dead_letter_scan.h"
#include "admin/explain/ended_task.h"
#include "admin/explain/task.h"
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

/// What the server still knows of a task that has ended.
struct Remains {
  std::optional<engine::HistoryRow> finished;
  std::optional<TaskName> redriven_as;
  std::optional<Time> history_kept_since;
  std::optional<core::CompletedTask> completed;
  std::optional<core::DeadLetter> letter;
};

AsyncOr<Remains> FindRemains(Steps& steps, const TaskName& name) {
  Remains found;
  const engine::ReadHistory read{
      {.queues = {name.queue}, .task_ids = {name.task_id}, .finds_copies = true}};
  SLUICE_CO_ASSIGN_OR_RETURN(const auto page, co_await steps.Run<engine::HistoryPage>(read));
  if (!page.rows.empty()) found.finished = page.rows.front();
  if (found.finished) found.redriven_as = RedrivenAs(found.finished->entry, page.copies);
  found.history_kept_since = page.kept_since;

  SLUICE_CO_ASSIGN_OR_RETURN(const auto tasks, co_await steps.Run<std::vector<core::CompletedTask>>(
                                                   engine::ListCompletedTasks{name.queue}));
  const auto completed = std::ranges::find(tasks, name.task_id, &core::CompletedTask::task_id);
  core::DeadLetterSelection selection{.count_max = kLettersPerScanStep, .task_ids = {name.task_id}};
  if (completed != tasks.end() &&
      (!found.finished || found.finished->entry.end == core::TaskEnd::kDone)) {
    found.completed = *completed;
    selection.ended_from = completed->end_time;
  }
  // The history has the latest task of this name, so only that one can be a dead letter.
  if (found.finished) selection.sequences = {found.finished->entry.sequence};

  const auto keep_latest = [&](const core::DeadLetter& letter) {
    if (letter.task.body->task_id == name.task_id) found.letter = letter;
    return true;
  };
  SLUICE_CO_RETURN_IF_ERROR(
      (co_await ScanDeadLetters(steps, {name.queue, selection}, keep_latest)).status());
  co_return found;
}

/// Requires: `found` has a dead letter, an entry of the history or a completed task.
responses::Task ExplainRemains(const QueueName& queue, const Remains& found, Time now,
                               ResponseAccess responses, bool shows_request) {
  if (found.letter) {
    responses::Task task = ExplainDeadLetter(queue, *found.letter, now, responses);
    if (found.finished) {
      task.key = found.finished->entry.key();
      task.webhook_id = FinishedTaskResponse(*found.finished).webhook_id;
    }
    return task;
  }
  responses::Task task = found.finished ? FinishedTaskResponse(*found.finished, shows_request)
                                        : CompletedTaskResponse(queue, *found.completed);
  if (found.completed && task.url.empty()) {
    task.method = core::MethodName(found.completed->method);
    task.url = found.completed->url;
    if (found.completed->has_key_url) task.has_key_url = true;
    task.sent_url = CompletedTaskResponse(queue, *found.completed).sent_url;
  }
  if (found.redriven_as) {
    task.redriven_as = found.redriven_as->ToString();
    task.summary += fmt::format("; it was redriven as task {}", found.redriven_as->task_id);
  }
  task.now = TimeText(now);
  return task;
}

}  // namespace

AsyncResponse FindAndExplainTask(Steps& steps, TaskName name, ResponseAccess responses,
                                 bool shows_request) {
  const auto live = co_await steps.Run<core::Explanation>(engine::ExplainTask{name});
  if (live.ok()) co_return OkResponse(TaskResponse(name, *live, steps.now(), responses));
  if (!absl::IsNotFound(live.status())) co_return live.status();

  const StatusOr<Remains> found = co_await FindRemains(steps, name);
  if (absl::IsNotFound(found.status())) co_return found.status();  // the queue
  if (!found.ok()) {
    co_return NotFound("{}; ended tasks could not be searched: {}", Message(live.status()),
                       Message(found.status()));
  }
  if (found->letter || found->finished || found->completed)
    co_return OkResponse(ExplainRemains(name.queue, *found, steps.now(), responses, shows_request));
  if (!found->history_kept_since) co_return live.status();
  co_return NotFound(
      "{}; the history, which begins at {}, has no such task, but it does not name purged tasks",
      Message(live.status()), TimeText(*found->history_kept_since));
}

}  // namespace sluice::admin

// SPDX-License-Identifier: Apache-2.0
//
// `tasks:select`. Each call makes one bounded read, so its page may be empty without being the
// last.

#include <set>

#include "admin/bulk/batch.h"
#include "admin/bulk/bulk_handlers.h"
#include "admin/bulk/failed_entries.h"
#include "admin/dead_letters/dead_letter_request.h"
#include "admin/tasks/task_selection.h"
#include "base/value_text.h"

namespace sluice::admin::handlers {
namespace {

enum class BulkAction : std::uint8_t { kDelete, kExpedite, kRedrive, kReplay };
constexpr std::string_view kBulkActions = "delete|expedite|redrive|replay";

constexpr std::size_t kTasksPerSelection = 2000;

responses::SelectedTasks WaitingIds(const TaskSelection& selection, const engine::TaskPage& page,
                                    Time due_after) {
  responses::SelectedTasks result;
  core::Sequence next = page.next_after;
  std::size_t bytes = 0;
  for (const core::Task& task : page.tasks) {
    const core::TaskBody& body = *task.body;
    if (task.progress.schedule_time <= due_after) continue;
    if (!selection.Selects(body, task.queue_targets, body.create_time)) continue;
    result.ids.push_back(body.task_id);
    if (due_after != absl::InfinitePast() && !task.progress.first_dispatch_time)
      result.never_attempted = result.never_attempted.value_or(0) + 1;
    bytes += body.task_id.size();
    if (result.ids.size() == kBatchIdsMax || bytes > kBatchIdBytesMax) {
      next = body.sequence;
      break;
    }
  }
  // Tasks are listed in the order of creation.
  const bool is_past_range = next == page.next_after && !page.tasks.empty() &&
                             page.tasks.back().body->create_time >= selection.before;
  if (next != 0 && !is_past_range) result.next_page_token = std::to_string(next);
  return result;
}

AsyncResponse SelectWaiting(Steps& steps, const TaskSelection& selection, Time due_after) {
  SLUICE_CO_ASSIGN_OR_RETURN(const core::Sequence after, selection.Position(0));
  const engine::ListTasks list{selection.queue, after, kTasksPerSelection};
  SLUICE_CO_ASSIGN_OR_RETURN(const auto page, co_await steps.Run<engine::TaskPage>(list));
  co_return OkResponse(WaitingIds(selection, page, due_after));
}

AsyncResponse SelectDeadLetters(Steps& steps, const TaskSelection& selection) {
  engine::ListDeadLetters list{
      selection.queue,
      {.ended_from = selection.from, .ended_before = selection.before, .count_max = kBatchIdsMax}};
  if (!selection.page_token.empty()) {
    SLUICE_CO_ASSIGN_OR_RETURN(list.selection.after, ParseDeadLetterCursor(selection.page_token));
  }
  SLUICE_CO_ASSIGN_OR_RETURN(const auto queue,
                             co_await steps.Run<core::Queue>(engine::GetQueue{selection.queue}));
  SLUICE_CO_ASSIGN_OR_RETURN(const auto step, co_await steps.Run<core::DeadLetterStep>(list));

  // A redrive skips a dead letter whose name a task has, also one that it has just created.
  responses::SelectedTasks result{.will_be_skipped = 0};
  std::set<std::string> names;
  std::vector<engine::Command> lookups = Commands(engine::GetQueue{selection.queue});
  for (const core::DeadLetter& letter : step.letters) {
    const core::TaskBody& body = *letter.task.body;
    if (!selection.Selects(body, queue.config.targets, letter.end_time)) continue;
    result.ids.push_back(std::to_string(body.sequence));
    if (!names.insert(body.task_id).second) {
      ++*result.will_be_skipped;
    } else if (!body.is_generated_id) {
      lookups.emplace_back(engine::GetTask{{selection.queue, body.task_id}});
    }
  }
  if (step.next) result.next_page_token = PageTokenOf(*step.next);
  const Replies replies = co_await steps.RunAll(std::move(lookups));
  SLUICE_CO_RETURN_IF_ERROR(FirstErrorExceptNotFound(replies));
  for (const engine::Reply& reply : std::span(replies).subspan(1)) {
    if (reply.ok()) ++*result.will_be_skipped;
  }
  co_return OkResponse(result);
}

responses::SelectedTasks ReplayableIds(const TaskSelection& selection,
                                       const engine::HistoryPage& page,
                                       const UnreplayedFailures& failures) {
  responses::SelectedTasks result{.failed = 0, .redriven = 0, .dead_letters_left_out = 0};
  for (const engine::HistoryRow& row : page.rows) {
    const core::TaskEnd end = row.entry.end;
    if (end != selection.outcome.value_or(core::TaskEnd::kDone)) {
      const bool has_failed = end == core::TaskEnd::kExhausted || end == core::TaskEnd::kExpired;
      if (has_failed && !row.entry.is_copy()) ++*result.failed;
    } else if (const auto failure = failures.find(row.number); failure != failures.end()) {
      ++*(failure->second == WhyNotReplayed::kIsDeadLetter ? result.dead_letters_left_out
                                                           : result.redriven);
    } else if (row.entry.is_copy()) {
      ++result.earlier_replays;
    } else if (row.entry.body == nullptr) {
      ++result.without_request;
    } else {
      result.ids.push_back(std::to_string(row.number));
    }
  }
  if (page.kept_since > selection.from) result.kept_since = TimeText(*page.kept_since);
  if (page.next != 0) result.next_page_token = std::to_string(page.next);
  return result;
}

AsyncResponse SelectFinished(Steps& steps, const TaskSelection& selection,
                             const std::string& replay_id) {
  SLUICE_CO_ASSIGN_OR_RETURN(engine::HistoryQuery query, selection.ToHistoryQuery(kBatchIdsMax));
  if (query.end == core::TaskEnd::kPurged) {
    co_return InvalidArgument(
        "outcome: purged tasks cannot be replayed, because the history keeps only their number");
  }
  // Without this filter, the page also shows which failed tasks are left out.
  if (query.end == core::TaskEnd::kDone) query.end.reset();
  SLUICE_CO_ASSIGN_OR_RETURN(const auto page,
                             co_await steps.Run<engine::HistoryPage>(engine::ReadHistory{query}));
  if (!page.is_enabled) {
    co_return FailedPrecondition(
        "this server keeps no history, because its setting "
        "\"history.retention\" or \"history.bytes_max\" is 0");
  }
  UnreplayedFailures failures;
  if (query.end) {
    SLUICE_CO_ASSIGN_OR_RETURN(failures, co_await FindUnreplayedFailures(steps, page));
  }
  responses::SelectedTasks result = ReplayableIds(selection, page, failures);
  if (!replay_id.empty() && !result.ids.empty()) {
    SLUICE_CO_ASSIGN_OR_RETURN(
        result.will_be_skipped,
        co_await CountEarlierReplays(steps, selection.queue, replay_id, result.ids));
  }
  co_return OkResponse(result);
}

}  // namespace

AsyncResponse SelectTasks(Context& api, const Request& request, Steps& steps) {
  requests::SelectTasks fields;
  SLUICE_CO_RETURN_IF_ERROR(ParseRequest(request.body, &fields));
  SLUICE_CO_ASSIGN_OR_RETURN(const TaskSelection selection, TaskSelection::Parse(fields));
  const StatusOr<std::size_t> index = ParseChoice(fields.action, kBulkActions);
  if (!index.ok()) co_return InvalidArgument("action: {}", Message(index.status()));
  const auto action = static_cast<BulkAction>(*index);
  const std::string replay_id = fields.replay_id.value_or("");
  if (action == BulkAction::kReplay) co_return co_await SelectFinished(steps, selection, replay_id);
  if (!replay_id.empty()) co_return InvalidArgument("replay_id: only a replay has one");
  if (selection.outcome) co_return InvalidArgument("outcome: only a replay selects by outcome");
  if (action != BulkAction::kRedrive) {
    const Time due_after = action == BulkAction::kExpedite ? steps.now() : absl::InfinitePast();
    co_return co_await SelectWaiting(steps, selection, due_after);
  }
  SLUICE_CO_RETURN_IF_ERROR(Require(api, request, "sluice.deadLetters.list",
                                    selection.queue.ToString(),
                                    "A selection for a redrive lists dead letters."));
  co_return co_await SelectDeadLetters(steps, selection);
}

}  // namespace sluice::admin::handlers

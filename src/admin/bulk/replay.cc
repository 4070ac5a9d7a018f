// SPDX-License-Identifier: Apache-2.0
//
// `tasks:replay` creates tasks from entries of the history. The name of each derives from the entry
// and the replay's id. A repeated call therefore finds it in the queue or, once the reservation of
// the name has ended, in the history, which keeps it longer than the original.

#include <functional>
#include <set>

#include "admin/audit.h"
#include "admin/bulk/batch.h"
#include "admin/bulk/bulk_handlers.h"
#include "admin/bulk/failed_entries.h"
#include "base/text.h"
#include "core/error_field.h"
#include "responses/tasks.h"

namespace sluice::admin::handlers {
namespace {

constexpr std::size_t kReplayIdBytesMax = 64;
constexpr std::size_t kEntriesPerReplayStep = 100;

struct ReplayRequest {
  QueueName queue;
  std::string replay_id;
  std::set<engine::HistoryNumber> numbers;
  /// Refuses the replay of a deleted task, with the given explanation. Null if the caller may do
  /// it.
  std::function<Status(std::string_view)> deny_undo;
};

StatusOr<ReplayRequest> CheckReplayRequest(const requests::ReplayTasks& fields) {
  ReplayRequest request;
  SLUICE_ASSIGN_OR_RETURN(request.queue, QueueName::Parse(fields.queue));
  request.replay_id = fields.replay_id;
  if (request.replay_id.size() > kReplayIdBytesMax ||
      !TaskName::Parse(request.queue.ToString() + "/tasks/" + request.replay_id).ok()) {
    return core::WithField(
        InvalidArgument("replay_id: must have 1 to {} letters, digits, hyphens or underscores",
                        kReplayIdBytesMax),
        "replay_id");
  }
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> ids, BatchIds(fields.ids));
  for (const std::string& id : ids) {
    const auto number = ParseNumber<engine::HistoryNumber>(id);
    if (!number) return InvalidArgument("ids: \"{}\" is not the id of a history entry", id);
    request.numbers.insert(*number);
  }
  return request;
}

/// The id includes the sequence, because several finished tasks can have had the same name.
core::NewTask ReplayedTask(const core::TaskBody& original, std::string_view replay_id) {
  std::string text(replay_id);
  if (original.origin && original.origin->task_id != original.task_id)
    text += fmt::format("{}{}", core::kFirstIdMark, original.origin->task_id);
  return {
      .task_id = fmt::format("{}{}{}-{}", original.task_id.substr(0, core::kOriginalIdBytesKept),
                             kReplayMark, text, original.sequence),
      .dispatch_deadline = original.dispatch_deadline,
      .request = original.request,
      .retry = original.retry};
}

Status RefuseReplay(const std::string& task_id, WhyNotReplayed why) {
  if (why == WhyNotReplayed::kIsDeadLetter) {
    return FailedPrecondition(
        "task {} is a dead letter; `sluice tasks dead-letters redrive` sends it again", task_id);
  }
  return FailedPrecondition(
      "task {0} was already redriven after this failure, or created again under the same name; "
      "`sluice tasks find {0}` shows what has become of it",
      task_id);
}

/// Returns the command that copies the entries of `page`, or the reason why one must not be copied.
StatusOr<engine::AddTasks> CopiesOf(const ReplayRequest& request, const engine::HistoryPage& page,
                                    const UnreplayedFailures& failures) {
  engine::AddTasks add{.queue = request.queue};
  for (const engine::HistoryRow& row : page.rows) {
    if (const auto failure = failures.find(row.number); failure != failures.end())
      return RefuseReplay(row.entry.task_id, failure->second);
    if (row.entry.body == nullptr) continue;
    if (row.entry.end == core::TaskEnd::kDeleted && request.deny_undo) {
      return request.deny_undo(
          fmt::format("The task {} was deleted, and a replay would undo that.", row.entry.task_id));
    }
    add.tasks.push_back({.task = ReplayedTask(*row.entry.body, request.replay_id)});
    add.originals.emplace(add.tasks.back().task.task_id, row.number);
  }
  return add;
}

/// Takes the oldest entries first, and adds to `result` as it goes. A dry run only counts the tasks
/// that it would skip.
AsyncStatus Replay(Steps& steps, ReplayRequest request, bool is_dry_run,
                   responses::TasksChanged& result) {
  for (auto& left = request.numbers; !left.empty();) {
    const engine::ReadHistory read{{.queues = {request.queue},
                                    .numbers = {left.begin(), left.end()},
                                    .count_max = kEntriesPerReplayStep}};
    SLUICE_CO_ASSIGN_OR_RETURN(const auto page, co_await steps.Run<engine::HistoryPage>(read));
    left.erase(left.begin(), page.next == 0 ? left.end() : left.lower_bound(page.next));
    UnreplayedFailures failures;
    if (!is_dry_run) {  // Otherwise, the selection has applied the rule.
      SLUICE_CO_ASSIGN_OR_RETURN(failures, co_await FindUnreplayedFailures(steps, page));
    }
    SLUICE_CO_ASSIGN_OR_RETURN(engine::AddTasks add, CopiesOf(request, page, failures));
    if (add.tasks.empty()) continue;

    engine::ReadHistory find{{.queues = {request.queue}}};
    for (const core::BatchTask& each : add.tasks) find.query.task_ids.push_back(each.task.task_id);
    SLUICE_CO_ASSIGN_OR_RETURN(const auto earlier, co_await steps.Run<engine::HistoryPage>(find));
    for (const engine::HistoryRow& row : earlier.rows) {
      result.skipped += std::erase_if(add.tasks, [&row](const core::BatchTask& each) {
        return each.task.task_id == row.entry.task_id;
      });
    }

    add.is_dry_run = is_dry_run;
    SLUICE_CO_ASSIGN_OR_RETURN(const auto outcomes,
                               co_await steps.Run<std::vector<Status>>(std::move(add)));
    Status error;
    for (const Status& outcome : outcomes) {
      if (absl::IsAlreadyExists(outcome)) {
        ++result.skipped;
      } else if (!is_dry_run) {
        ++(outcome.ok() ? result.changed : result.skipped);
        error.Update(outcome);
      }
    }
    SLUICE_CO_RETURN_IF_ERROR(error);
  }
  co_return Status();
}

}  // namespace

AsyncOr<std::uint64_t> CountEarlierReplays(Steps& steps, const QueueName& queue,
                                           const std::string& replay_id,
                                           const std::vector<std::string>& ids) {
  const requests::ReplayTasks fields{.queue = queue.ToString(), .ids = ids, .replay_id = replay_id};
  SLUICE_CO_ASSIGN_OR_RETURN(ReplayRequest parsed, CheckReplayRequest(fields));
  responses::TasksChanged result;
  SLUICE_CO_RETURN_IF_ERROR(co_await Replay(steps, std::move(parsed), /*is_dry_run=*/true, result));
  co_return result.skipped;
}

AsyncResponse ReplayTasks(Context& api, const Request& request, Steps& steps) {
  requests::ReplayTasks fields;
  SLUICE_CO_RETURN_IF_ERROR(ParseRequest(request.body, &fields));
  SLUICE_CO_ASSIGN_OR_RETURN(ReplayRequest parsed, CheckReplayRequest(fields));
  constexpr std::string_view kCreate = "cloudtasks.tasks.create";
  if (const std::string queue = parsed.queue.ToString(); !Allows(api, request, kCreate, queue)) {
    parsed.deny_undo = std::bind_front(Deny, std::cref(api), std::cref(request), kCreate, queue);
  }
  const std::uint64_t requested = parsed.numbers.size();
  responses::TasksChanged result;
  const Status status = co_await Replay(steps, std::move(parsed), /*is_dry_run=*/false, result);
  result.missing = requested - result.changed - result.skipped;
  co_return WithWorkCount(WorkChange::kQueued, result.changed,
                          status.ok() ? OkResponse(result) : ErrorResponse(status));
}

}  // namespace sluice::admin::handlers

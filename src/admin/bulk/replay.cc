// SPDX-License-Identifier: Apache-2.0
//
// `tasks:replay` creates tasks from entries of the history. The name of each derives from the entry
// and the replay's id. A repeated call therefore finds it in the queue or, once the reservation of
// the name has ended, in the history, which keeps it longer than the original.

#include <map>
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

/// A running request, which takes the oldest entries first. Its callbacks keep it alive.
class Replay : public std::enable_shared_from_this<Replay> {
 public:
  /// With `counted`, it only counts the tasks that it would skip.
  Replay(const Context& api, ReplayRequest request, Respond respond,
         std::function<void(std::uint64_t)> counted = nullptr)
      : api_(api),
        request_(std::move(request)),
        requested_(request_.numbers.size()),
        respond_(std::move(respond)),
        counted_(std::move(counted)) {}

  void Step() {
    if (request_.numbers.empty()) {
      if (counted_) return counted_(result_.skipped);
      result_.missing = requested_ - result_.changed - result_.skipped;
      return Finish(OkResponse(result_));
    }
    engine::HistoryQuery query{.queues = {request_.queue},
                               .numbers = {request_.numbers.begin(), request_.numbers.end()},
                               .count_max = kEntriesPerReplayStep};
    Submit(engine::ReadHistory{std::move(query)}, &Replay::OnOriginals);
  }

 private:
  void OnOriginals(const engine::HistoryPage& page) {
    if (counted_) return CopyOriginals(page, {});  // the selection has applied the rule
    const auto self = shared_from_this();
    FindUnreplayedFailures(api_, page, std::bind_front(&Replay::Finish, self),
                           std::bind_front(&Replay::CopyOriginals, self, page));
  }

  void CopyOriginals(const engine::HistoryPage& page, const UnreplayedFailures& failures) {
    auto& left = request_.numbers;
    left.erase(left.begin(), page.next == 0 ? left.end() : left.lower_bound(page.next));
    engine::HistoryQuery earlier{.queues = {request_.queue}};
    for (const engine::HistoryRow& row : page.rows) {
      if (const auto failure = failures.find(row.number); failure != failures.end())
        return Finish(ErrorResponse(RefuseReplay(row.entry.task_id, failure->second)));
      if (row.entry.body == nullptr) continue;
      if (row.entry.end == core::TaskEnd::kDeleted && request_.deny_undo) {
        return Finish(ErrorResponse(request_.deny_undo(fmt::format(
            "The task {} was deleted, and a replay would undo that.", row.entry.task_id))));
      }
      tasks_.push_back({.task = ReplayedTask(*row.entry.body, request_.replay_id)});
      earlier.task_ids.push_back(tasks_.back().task.task_id);
      originals_.emplace(tasks_.back().task.task_id, row.number);
    }
    if (tasks_.empty()) return Step();
    Submit(engine::ReadHistory{std::move(earlier)}, &Replay::OnEarlierReplays);
  }

  void OnEarlierReplays(const engine::HistoryPage& page) {
    for (const engine::HistoryRow& row : page.rows) {
      result_.skipped += std::erase_if(tasks_, [&row](const core::BatchTask& each) {
        return each.task.task_id == row.entry.task_id;
      });
    }
    Submit(engine::AddTasks{request_.queue, std::exchange(tasks_, {}), counted_ != nullptr,
                            std::exchange(originals_, {})},
           &Replay::OnAdded);
  }

  void OnAdded(const std::vector<Status>& outcomes) {
    Status error;
    for (const Status& outcome : outcomes) {
      if (counted_) {
        if (absl::IsAlreadyExists(outcome)) ++result_.skipped;
        continue;
      }
      ++(outcome.ok() ? result_.changed : result_.skipped);
      if (!absl::IsAlreadyExists(outcome)) error.Update(outcome);
    }
    if (!error.ok()) return Finish(ErrorResponse(error));
    Step();
  }

  void Finish(Response response) const {
    respond_(WithWorkCount(WorkChange::kQueued, result_.changed, std::move(response)));
  }

  template <typename T>
  void Submit(engine::Command command, void (Replay::*next)(const T&)) {
    SubmitOne<T>(api_, std::move(command), std::bind_front(&Replay::Finish, shared_from_this()),
                 std::bind_front(next, shared_from_this()));
  }

  const Context& api_;
  ReplayRequest request_;  // with the numbers that are left
  const std::uint64_t requested_;
  const Respond respond_;
  const std::function<void(std::uint64_t)> counted_;
  // The copies of the current step, and the entry from which each is made.
  std::vector<core::BatchTask> tasks_;
  std::map<std::string, engine::HistoryNumber> originals_;
  responses::TasksChanged result_;
};

}  // namespace

void CountEarlierReplays(const Context& api, const QueueName& queue, const std::string& replay_id,
                         const std::vector<std::string>& ids, const Respond& respond,
                         std::function<void(std::uint64_t)> then) {
  StatusOr<ReplayRequest> parsed =
      CheckReplayRequest({.queue = queue.ToString(), .ids = ids, .replay_id = replay_id});
  if (!parsed.ok()) return respond(ErrorResponse(parsed.status()));
  std::make_shared<Replay>(api, *std::move(parsed), respond, std::move(then))->Step();
}

void ReplayTasks(Context& api, const Request& request, const Respond& respond) {
  requests::ReplayTasks fields;
  const Status status = ParseRequest(request.body, &fields);
  StatusOr<ReplayRequest> parsed = status.ok() ? CheckReplayRequest(fields) : status;
  if (!parsed.ok()) return respond(ErrorResponse(parsed.status()));
  constexpr std::string_view kCreate = "cloudtasks.tasks.create";
  if (const std::string queue = parsed->queue.ToString(); !Allows(api, request, kCreate, queue)) {
    parsed->deny_undo = std::bind_front(Deny, std::cref(api), request, kCreate, queue);
  }
  std::make_shared<Replay>(api, *std::move(parsed), respond)->Step();
}

}  // namespace sluice::admin::handlers

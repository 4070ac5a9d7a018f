// SPDX-License-Identifier: Apache-2.0
// Erases tasks. No index finds all copies of a task, so each pass reads the queue's tasks, dead
// letters and history, in the order in which a task moves through them.

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "admin/audit.h"
#include "admin/dead_letters/dead_letter_scan.h"
#include "admin/erasure/erasure_call.h"
#include "admin/erasure/erasure_handlers.h"
#include "admin/erasure/results_note.h"
#include "admin/erasure/task_family.h"
#include "core/tasks/names/task_id.h"
#include "responses/tasks.h"

namespace sluice::admin::handlers {
namespace {

constexpr std::size_t kTasksPerErasureStep = 1000;
/// A redrive moves a task against the direction of a pass, so one empty pass proves too little.
constexpr int kEmptyPassesNeeded = 2;
constexpr int kErasurePassesMax = 20;
/// The lane may give a task's end an earlier time than the worker has just read.
constexpr Duration kEndTimeOverlap = absl::Minutes(1);

struct TaskErasureRequest {
  QueueName queue;
  std::vector<std::string> ids;
};

/// The tasks that are still to be erased, in the order in which they were first found.
class Finds {
 public:
  /// Adds a task, which may be waiting, a dead letter, in the history, or gone.
  void Add(core::Sequence sequence) {
    if (known_.insert(sequence).second) order_.push_back(sequence);
  }
  void Add(engine::HistoryRow row) {
    const core::Sequence sequence = row.entry.sequence;
    Add(sequence);
    row.entry.body = nullptr;
    rows_.insert_or_assign(sequence, std::move(row));
  }

  [[nodiscard]] bool empty() const { return order_.empty(); }

  /// Moves the last finds into the command for one step.
  engine::EraseTasks TakeStep(const QueueName& queue) {
    engine::EraseTasks step{.queue = queue};
    for (; !empty() && step.family.sequences.size() < kErasedPerStep; order_.pop_back()) {
      step.family.sequences.insert(order_.back());
      known_.erase(order_.back());
      if (auto row = rows_.extract(order_.back())) step.history.push_back(std::move(row.mapped()));
    }
    return step;
  }

 private:
  std::vector<core::Sequence> order_;
  std::set<core::Sequence> known_;
  std::map<core::Sequence, engine::HistoryRow> rows_;
};

/// Where a pass begins. Later passes only have to read the tasks, dead letters and entries that are
/// new.
struct PassStart {
  core::Sequence tasks_after = 0;
  std::optional<Time> ended_from;
};

/// A task carries its first id, but not the generated ids that it had between two redrives. A
/// search still knows those for a while, from the history's index of copies.
AsyncStatus AddLaterIds(Steps& steps, const TaskErasureRequest& request, FamilyTree& family) {
  std::vector<std::string> generated = request.ids;
  std::erase_if(generated,
                [](const std::string& id) { return id.size() != core::kGeneratedIdLength; });
  for (const auto ids : std::views::chunk(generated, kErasedPerStep)) {
    std::vector<engine::Command> searches;
    for (const std::string& id : ids) {
      searches.emplace_back(
          engine::ReadHistory{{.queues = {request.queue}, .task_ids = {id}, .finds_copies = true}});
    }
    const Replies replies = co_await steps.RunAll(std::move(searches));
    for (const auto& [id, reply] : std::views::zip(ids, replies)) {
      SLUICE_CO_RETURN_IF_ERROR(reply.status());
      for (const TaskName& copy : std::get<engine::HistoryPage>(*reply).copies)
        family.AddLaterId(id, copy.task_id);
    }
  }
  co_return Status();
}

/// Makes one pass, which adds the members of `family` to `finds`.
AsyncStatus FindMembers(Steps& steps, const QueueName& queue, PassStart& start, FamilyTree& family,
                        Finds& finds, const std::shared_ptr<RunningErasures::Counts>& progress) {
  const auto consider = [&](const core::TaskBody& task) {
    ++progress->read;
    if (family.Admit(SearchedParts::Of(task), task.sequence)) finds.Add(task.sequence);
    return true;
  };
  for (bool has_more = true; has_more;) {
    const engine::ListTasks list{queue, start.tasks_after, kTasksPerErasureStep,
                                 /*includes_removed=*/true};
    SLUICE_CO_ASSIGN_OR_RETURN(const auto page, co_await steps.Run<engine::TaskPage>(list));
    for (const core::Task& task : page.tasks) {
      consider(*task.body);
      start.tasks_after = task.body->sequence;
    }
    has_more = page.next_after != 0;
  }

  core::DeadLetterSelection letters{.count_max = kLettersPerScanStep};
  letters.ended_from = start.ended_from;
  const auto on_letter = [&](const core::DeadLetter& each) { return consider(*each.task.body); };
  SLUICE_CO_RETURN_IF_ERROR(
      (co_await ScanDeadLetters(steps, {queue, letters}, on_letter)).status());

  // The thread that reads the history gets a copy of the family.
  auto is_member = [known = std::make_shared<const FamilyTree>(family),
                    progress](const core::HistoryEntry& entry) {
    ++progress->read;
    return known->IsMember(SearchedParts::Of(entry), entry.sequence);
  };
  engine::ReadHistory read{{.queues = {queue},
                            .from = start.ended_from.value_or(absl::InfinitePast()),
                            .first = engine::kHistoryNumberMax,
                            .erasure_filter = std::move(is_member)}};
  while (read.query.first != 0) {
    SLUICE_CO_ASSIGN_OR_RETURN(const auto page, co_await steps.Run<engine::HistoryPage>(read));
    for (const engine::HistoryRow& row : page.rows) {
      if (family.Admit(SearchedParts::Of(row.entry), row.entry.sequence)) finds.Add(row);
    }
    read.query.first = page.next;
  }
  co_return Status();
}

/// Adds to `result` as it goes, so that an error can still report what is erased already.
AsyncStatus EraseFamily(Context& api, Steps& steps, const TaskErasureRequest& request,
                        responses::TaskErased& result) {
  FamilyTree family(request.queue, request.ids);
  const auto progress = api.erasures.Begin(request.queue.ToString());
  SLUICE_CO_RETURN_IF_ERROR(co_await AddLaterIds(steps, request, family));
  PassStart start;
  Finds finds;
  bool has_erased = false;
  for (int passes = 0, empty_passes = 0; empty_passes < kEmptyPassesNeeded; ++passes) {
    if (passes == kErasurePassesMax) {
      co_return Aborted(
          "new copies of a task keep appearing; stop its replays and redrives, and try again");
    }
    family.TakeHasGrown();
    const Time began = steps.now();
    SLUICE_CO_RETURN_IF_ERROR(
        co_await FindMembers(steps, request.queue, start, family, finds, progress));
    if (family.TakeHasGrown()) {
      start = {};
      empty_passes = 0;
      continue;
    }
    start.ended_from = began - kEndTimeOverlap;
    empty_passes = finds.empty() ? empty_passes + 1 : 0;

    // A task that has left no record still needs the sweep, because its bytes are on the disk.
    for (; !finds.empty() || !has_erased; has_erased = true) {
      engine::EraseTasks step = finds.TakeStep(request.queue);
      if (finds.empty()) step.family.ids = family.ids();
      const std::size_t rows = step.history.size();
      SLUICE_CO_ASSIGN_OR_RETURN(const auto erased,
                                 co_await steps.Run<core::TasksErased>(std::move(step)));
      result.note = NoteOnResults(request.queue, erased.queue_targets);
      result.erased_tasks += erased.tasks;
      result.erased_dead_letters += erased.dead_letters;
      result.erased_history += rows;
      progress->erased += erased.tasks + erased.dead_letters + rows;
    }
  }
  std::erase_if(result.not_found.emplace(request.ids),
                [&family](const std::string& id) { return family.WasFound(id); });
  result.sweep_time = SweepTimeText(api);
  co_return Status();
}

StatusOr<TaskErasureRequest> ParseTaskErasure(std::string_view body) {
  requests::EraseTask fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  TaskErasureRequest request;
  SLUICE_ASSIGN_OR_RETURN(request.queue, QueueName::Parse(fields.queue));
  SLUICE_ASSIGN_OR_RETURN(request.ids, ErasedIds(fields.id, fields.ids));
  for (const std::string& id : request.ids)
    SLUICE_RETURN_IF_ERROR(CheckSearchText(fields.id ? "id" : "ids", id));
  return request;
}

}  // namespace

AsyncResponse EraseTask(Context& api, const Request& request, Steps& steps) {
  // Parsing and hashing thousands of ids would hold up the other calls of an I/O thread.
  co_await steps.MoveToWorker();
  SLUICE_CO_ASSIGN_OR_RETURN(const TaskErasureRequest parsed, ParseTaskErasure(request.body));
  responses::TaskErased result;
  const Status status = co_await EraseFamily(api, steps, parsed, result);
  co_return WithWorkCount(WorkChange::kRemoved, result.erased_tasks + result.erased_dead_letters,
                          status.ok() ? OkResponse(result) : ErrorResponse(status));
}

Response GetTaskErasureProgress(Context& api, const Request& request) {
  requests::GetTaskErasureProgress fields;
  const Status status = ParseRequest(request.body, &fields);
  const StatusOr<QueueName> queue = status.ok() ? QueueName::Parse(fields.queue) : status;
  if (!queue.ok()) return ErrorResponse(queue.status());
  return OkResponse(api.erasures.ProgressOf(queue->ToString()));
}

}  // namespace sluice::admin::handlers

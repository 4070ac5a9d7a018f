// SPDX-License-Identifier: Apache-2.0
// Erases tasks. No index finds all copies of a task, so each pass reads the queue's tasks, dead
// letters and history, in the order in which a task moves through them.

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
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

/// A running call, whose steps are defined in order. Its callbacks keep it alive.
class TaskErasure : public std::enable_shared_from_this<TaskErasure> {
 public:
  TaskErasure(Context& api, TaskErasureRequest request, Respond respond)
      : api_(api),
        queue_(std::move(request.queue)),
        ids_(std::move(request.ids)),
        family_(queue_, ids_),
        respond_(std::move(respond)),
        progress_(api.erasures.Begin(queue_.ToString())) {}

  /// A task carries its first id, but not the generated ids that it had between two redrives. A
  /// search still knows those for a while, from the history's index of copies.
  void FindLaterIds() {
    std::vector<engine::Command> searches;
    searched_ids_.clear();
    while (next_id_ < ids_.size() && searches.size() < kErasedPerStep) {
      const std::string& id = ids_[next_id_++];
      if (id.size() != core::kGeneratedIdLength) continue;
      searched_ids_.push_back(id);
      searches.emplace_back(
          engine::ReadHistory{{.queues = {queue_}, .task_ids = {id}, .finds_copies = true}});
    }
    if (searches.empty()) return BeginPass();
    SubmitAll(*api_.parts.engine, *api_.parts.worker, std::move(searches),
              std::bind_front(&TaskErasure::OnCopies, shared_from_this()));
  }

 private:
  /// A task, which may be waiting, a dead letter, in the history, or gone.
  struct Find {
    core::Sequence sequence = 0;
    std::optional<engine::HistoryRow> row = std::nullopt;
  };

  void OnCopies(const std::vector<engine::Reply>& replies) {
    for (std::size_t i = 0; i < replies.size(); ++i) {
      if (!replies[i].ok()) return Finish(ErrorResponse(replies[i].status()));
      for (const TaskName& copy : std::get<engine::HistoryPage>(*replies[i]).copies)
        family_.AddLaterId(searched_ids_[i], copy.task_id);
    }
    FindLaterIds();
  }

  void BeginPass() {
    if (++passes_ > kErasurePassesMax) {
      return Finish(ErrorResponse(Aborted(
          "new copies of a task keep appearing; stop its replays and redrives, and try again")));
    }
    family_.TakeHasGrown();
    pass_began_ = api_.parts.engine->now();
    ReadTasks();
  }

  void ReadTasks() {
    Submit(engine::ListTasks{queue_, tasks_after_, kTasksPerErasureStep, /*includes_removed=*/true},
           &TaskErasure::OnTasks);
  }

  void OnTasks(const engine::TaskPage& page) {
    for (const core::Task& task : page.tasks) {
      Consider(*task.body);
      tasks_after_ = task.body->sequence;
    }
    if (page.next_after != 0) return ReadTasks();
    core::DeadLetterSelection letters{.count_max = kLettersPerScanStep};
    letters.ended_from = ended_from_;
    const auto self = shared_from_this();
    ScanDeadLetters(
        {queue_, std::move(letters)}, *api_.parts.engine, *api_.parts.worker,
        [self](const core::DeadLetter& letter) {
          self->Consider(*letter.task.body);
          return true;
        },
        [self](const Status& status, std::uint64_t /*dropped*/) {
          if (!status.ok()) return self->Finish(ErrorResponse(status));
          self->known_ = std::make_shared<const FamilyTree>(self->family_);
          self->ReadHistory(engine::kHistoryNumberMax);
        });
  }

  void Consider(const core::TaskBody& task) {
    ++progress_->read;
    if (family_.Admit(SearchedParts::Of(task), task.sequence)) Note(task.sequence);
  }

  Find& Note(core::Sequence sequence) {
    const auto [place, is_new] = places_.try_emplace(sequence, finds_.size());
    if (is_new) finds_.push_back({sequence});
    return finds_[place->second];
  }

  void ReadHistory(engine::HistoryNumber first) {
    auto is_member = [known = known_, progress = progress_](const core::HistoryEntry& entry) {
      ++progress->read;
      return known->IsMember(SearchedParts::Of(entry), entry.sequence);
    };
    Submit(engine::ReadHistory{{.queues = {queue_},
                                .from = ended_from_.value_or(absl::InfinitePast()),
                                .first = first,
                                .erasure_filter = std::move(is_member)}},
           &TaskErasure::OnHistory);
  }

  void OnHistory(const engine::HistoryPage& page) {
    for (const engine::HistoryRow& row : page.rows) {
      if (!family_.Admit(SearchedParts::Of(row.entry), row.entry.sequence)) continue;
      Note(row.entry.sequence).row.emplace(row).entry.body = nullptr;
    }
    if (page.next != 0) return ReadHistory(page.next);
    EndPass();
  }

  void EndPass() {
    if (family_.TakeHasGrown()) {
      tasks_after_ = 0;
      ended_from_.reset();
      empty_passes_ = 0;
      return BeginPass();
    }
    // Later passes only have to read the tasks, dead letters and entries that are new.
    ended_from_ = pass_began_ - kEndTimeOverlap;
    empty_passes_ = finds_.empty() ? empty_passes_ + 1 : 0;
    places_.clear();
    // A task that has left no record still needs the sweep, because its bytes are on the disk.
    if (finds_.empty() && has_erased_) return Continue();
    EraseStep();
  }

  void EraseStep() {
    engine::EraseTasks step{.queue = queue_};
    for (; !finds_.empty() && step.family.sequences.size() < kErasedPerStep; finds_.pop_back()) {
      Find& find = finds_.back();
      step.family.sequences.insert(find.sequence);
      if (find.row) step.history.push_back(*std::move(find.row));
    }
    if (finds_.empty()) step.family.ids = family_.ids();
    step_rows_ = step.history.size();
    Submit(std::move(step), &TaskErasure::OnErased);
  }

  void OnErased(const core::TasksErased& erased) {
    has_erased_ = true;
    result_.note = NoteOnResults(queue_, erased.queue_targets);
    result_.erased_tasks += erased.tasks;
    result_.erased_dead_letters += erased.dead_letters;
    result_.erased_history += step_rows_;
    progress_->erased += erased.tasks + erased.dead_letters + step_rows_;
    if (!finds_.empty()) return EraseStep();
    Continue();
  }

  void Continue() {
    if (empty_passes_ < kEmptyPassesNeeded) return BeginPass();
    std::vector<std::string>& not_found = result_.not_found.emplace();
    for (const std::string& id : ids_) {
      if (!family_.WasFound(id)) not_found.push_back(id);
    }
    result_.sweep_time = SweepTimeText(api_);
    Finish(OkResponse(result_));
  }

  void Finish(Response response) const {
    respond_(WithWorkCount(WorkChange::kRemoved, result_.erased_tasks + result_.erased_dead_letters,
                           std::move(response)));
  }

  template <typename T>
  void Submit(engine::Command command, void (TaskErasure::*next)(const T&)) {
    SubmitOne<T>(api_, std::move(command),
                 std::bind_front(&TaskErasure::Finish, shared_from_this()),
                 std::bind_front(next, shared_from_this()));
  }

  const Context& api_;
  const QueueName queue_;
  const std::vector<std::string> ids_;
  std::size_t next_id_ = 0;                // where FindLaterIds continues
  std::vector<std::string> searched_ids_;  // in the order of the replies to OnCopies
  FamilyTree family_;
  std::shared_ptr<const FamilyTree> known_;  // a copy for the thread that reads the history
  const Respond respond_;
  const std::shared_ptr<RunningErasures::Counts> progress_;
  core::Sequence tasks_after_ = 0;
  std::optional<Time> ended_from_;
  Time pass_began_;
  std::vector<Find> finds_;  // not yet erased, in the order in which they were first found
  std::map<core::Sequence, std::size_t> places_;  // in `finds_`
  std::size_t step_rows_ = 0;  // the entries of the history that the running step erases
  int passes_ = 0;
  int empty_passes_ = 0;
  bool has_erased_ = false;
  responses::TaskErased result_;
};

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

void EraseTask(Context& api, const Request& request, const Respond& respond) {
  // Parsing and hashing thousands of ids would hold up the other calls of an I/O thread.
  api.parts.worker->Post([&api, body = request.body, respond] {
    StatusOr<TaskErasureRequest> parsed = ParseTaskErasure(body);
    if (!parsed.ok()) return respond(ErrorResponse(parsed.status()));
    std::make_shared<TaskErasure>(api, *std::move(parsed), respond)->FindLaterIds();
  });
}

Response GetTaskErasureProgress(Context& api, const Request& request) {
  requests::GetTaskErasureProgress fields;
  const Status status = ParseRequest(request.body, &fields);
  const StatusOr<QueueName> queue = status.ok() ? QueueName::Parse(fields.queue) : status;
  if (!queue.ok()) return ErrorResponse(queue.status());
  return OkResponse(api.erasures.ProgressOf(queue->ToString()));
}

}  // namespace sluice::admin::handlers

// SPDX-License-Identifier: Apache-2.0
// Erases one task. No index finds all copies of a task, so each pass reads the queue's tasks, dead
// letters and history, in the order in which a task moves through them.

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "admin/audit.h"
#include "admin/dead_letters/dead_letter_scan.h"
#include "admin/erasure/erasure_handlers.h"
#include "core/tasks/lifecycle/copies.h"
#include "responses/tasks.h"

namespace sluice::admin::handlers {
namespace {

constexpr std::size_t kTasksPerErasureStep = 1000;
/// A redrive moves a task against the direction of a pass, so one empty pass proves too little.
constexpr int kEmptyPassesNeeded = 2;
constexpr int kErasurePassesMax = 20;
/// The lane may give an entry of the history an earlier time than the worker has just read.
constexpr Duration kHistoryOverlap = absl::Minutes(1);

/// Learns which tasks are the original and the copies of one task. A redrive replaces a generated
/// id, and a replay builds on the new one, so each member may reveal further ids.
class FamilyTree {
 public:
  explicit FamilyTree(const std::string& id) { Learn(id); }

  /// Returns whether the task is a member, and learns from it if so.
  bool Admit(const std::string& id, const std::optional<core::TaskOrigin>& origin,
             core::Sequence sequence) {
    // Other tasks may begin like an id that a replay has shortened, so only the sequence tells.
    const bool is_member = IsShortened(id) && !ids_.contains(id)
                               ? long_originals_.contains(core::SequenceInCopyId(id))
                               : core::MayBeInFamily(ids_, id, origin);
    if (!is_member) return false;
    Learn(id);
    if (origin) Learn(origin->task_id);
    if (id.size() >= core::kOriginalIdBytesKept)
      has_grown_ |= long_originals_.insert(sequence).second;
    return true;
  }

  /// Whether tasks that Admit has refused since the last call could be members after all.
  bool TakeHasGrown() { return std::exchange(has_grown_, false); }
  [[nodiscard]] const std::set<std::string>& ids() const { return ids_; }
  /// The ids that a search must look for, including those that a replay may have shortened.
  [[nodiscard]] std::set<std::string> SearchIds() const {
    std::set<std::string> ids = ids_;
    for (const std::string& id : ids_) ids.insert(id.substr(0, core::kOriginalIdBytesKept));
    return ids;
  }

 private:
  static bool IsShortened(std::string_view id) {
    return id.size() > core::kOriginalIdBytesKept &&
           core::IdBeforeMark(id).size() == core::kOriginalIdBytesKept;
  }

  void Learn(const std::string& id) {
    const std::string_view original = core::IdBeforeMark(id);
    if (!original.empty() && !IsShortened(id)) has_grown_ |= ids_.emplace(original).second;
    ids_.insert(id);
  }

  std::set<std::string> ids_;
  std::set<core::Sequence> long_originals_;
  bool has_grown_ = false;
};

/// A running call, whose steps are defined in order. Its callbacks keep it alive.
class TaskErasure : public std::enable_shared_from_this<TaskErasure> {
 public:
  TaskErasure(const Context& api, const TaskName& name, Respond respond)
      : api_(api), queue_(name.queue), family_(name.task_id), respond_(std::move(respond)) {}

  void BeginPass() {
    if (++passes_ > kErasurePassesMax) {
      return Finish(ErrorResponse(Aborted(
          "new copies of the task keep appearing; stop its replays and redrives, and try again")));
    }
    family_.TakeHasGrown();
    found_ = {.queue = queue_};
    pass_began_ = api_.parts.engine->now();
    ReadTasks();
  }

 private:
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
    const std::set<std::string> ids = family_.SearchIds();
    const auto self = shared_from_this();
    ScanDeadLetters(
        {queue_, {.count_max = kLettersPerScanStep, .task_ids = {ids.begin(), ids.end()}}},
        *api_.parts.engine, *api_.parts.worker,
        [self](const core::DeadLetter& letter) {
          self->Consider(*letter.task.body);
          return true;
        },
        [self](const Status& status, std::uint64_t /*dropped*/) {
          if (!status.ok()) return self->Finish(ErrorResponse(status));
          self->ReadHistory(engine::kHistoryNumberMax);
        });
  }

  void Consider(const core::TaskBody& task) {
    if (family_.Admit(task.task_id, task.origin, task.sequence))
      found_.family.sequences.insert(task.sequence);
  }

  void ReadHistory(engine::HistoryNumber first) {
    Submit(engine::ReadHistory{{.queues = {queue_},
                                .from = history_from_,
                                .first = first,
                                .family_ids = family_.SearchIds()}},
           &TaskErasure::OnHistory);
  }

  void OnHistory(const engine::HistoryPage& page) {
    for (const engine::HistoryRow& row : page.rows) {
      if (!family_.Admit(row.entry.task_id, row.entry.origin, row.entry.sequence)) continue;
      found_.history.push_back(row);
      found_.history.back().entry.body = nullptr;
    }
    if (page.next != 0) return ReadHistory(page.next);
    EndPass();
  }

  void EndPass() {
    if (family_.TakeHasGrown()) {
      tasks_after_ = 0;
      history_from_ = absl::InfinitePast();
      empty_passes_ = 0;
      return BeginPass();
    }
    // Later passes only have to read the tasks and entries that are new.
    history_from_ = pass_began_ - kHistoryOverlap;
    const bool is_empty = found_.family.sequences.empty() && found_.history.empty();
    empty_passes_ = is_empty ? empty_passes_ + 1 : 0;
    // A task that has left no record still needs the sweep, because its bytes are on the disk.
    if (is_empty && has_erased_) return Continue();
    found_.family.ids = family_.ids();
    Submit(found_, &TaskErasure::OnErased);
  }

  void OnErased(const core::TasksErased& erased) {
    has_erased_ = true;
    result_.erased_tasks += erased.tasks;
    result_.erased_dead_letters += erased.dead_letters;
    result_.erased_history += found_.history.size();
    Continue();
  }

  void Continue() {
    if (empty_passes_ < kEmptyPassesNeeded) return BeginPass();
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
  FamilyTree family_;
  const Respond respond_;
  core::Sequence tasks_after_ = 0;
  Time history_from_ = absl::InfinitePast();
  Time pass_began_;
  engine::EraseTasks found_;  // in this pass
  int passes_ = 0;
  int empty_passes_ = 0;
  bool has_erased_ = false;
  responses::TaskErased result_;
};

StatusOr<TaskName> ParseTaskErasure(std::string_view body) {
  requests::EraseTask fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  SLUICE_RETURN_IF_ERROR(QueueName::Parse(fields.queue).status());
  const StatusOr<TaskName> name = TaskName::Parse(fields.queue + "/tasks/" + fields.id);
  if (!name.ok()) return InvalidArgument("id: \"{}\" is not the id of a task", fields.id);
  return *name;
}

}  // namespace

void EraseTask(Context& api, const Request& request, const Respond& respond) {
  const StatusOr<TaskName> name = ParseTaskErasure(request.body);
  if (!name.ok()) return respond(ErrorResponse(name.status()));
  std::make_shared<TaskErasure>(api, *name, respond)->BeginPass();
}

}  // namespace sluice::admin::handlers

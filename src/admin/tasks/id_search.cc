// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/id_search.h"

#include <map>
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

/// A running search, which takes some queues at a time. Its callbacks keep it alive.
///
/// It looks in the order in which a task passes through the places, so that one which ends during
/// the search is not missed. The first round looks for the id, and the second for its copies.
class IdSearch : public std::enable_shared_from_this<IdSearch> {
 public:
  IdSearch(const Context& api, Request request, std::vector<std::string> ids, Respond respond)
      : api_(api),
        request_(std::move(request)),
        ids_(std::move(ids)),
        respond_(std::move(respond)) {}

  void Step() {
    SubmitOne<std::vector<engine::NamedStats>>(
        api_, engine::CollectStats{.after = after_, .count_max = kQueuesPerSearchStep}, respond_,
        std::bind_front(&IdSearch::OnQueues, shared_from_this()));
  }

 private:
  using Replies = std::vector<engine::Reply>;

  /// The latest task of a name.
  struct Latest {
    core::Sequence sequence = 0;
    responses::Task task;
  };

  void OnQueues(const std::vector<engine::NamedStats>& all) {
    if (all.empty()) return Finish();
    after_ = all.back().name;
    names_.clear();
    is_first_round_ = true;
    for (const engine::NamedStats& queue : all) {
      if (!May("cloudtasks.tasks.list", queue.name)) continue;
      for (const std::string& id : ids_) names_.push_back({queue.name, id});
    }
    FindLiveTasks();
  }

  void FindLiveTasks() {
    if (names_.empty()) return Step();
    std::vector<engine::Command> commands;
    commands.reserve(names_.size());
    for (const TaskName& name : names_) commands.emplace_back(engine::ExplainTask{name});
    Submit(std::move(commands), &IdSearch::OnLiveTasks);
  }

  void OnLiveTasks(const Replies& replies) {
    std::set<QueueName> queues;
    std::set<std::string> ids;
    for (std::size_t i = 0; i < replies.size(); ++i) {
      const TaskName& name = names_[i];
      queues.insert(name.queue);
      ids.insert(name.task_id);
      if (!replies[i].ok()) continue;
      const auto& live = std::get<core::Explanation>(*replies[i]);
      Add(live.task.body->sequence, TaskResponse(name, live, now(), ResponsesOf(name.queue)));
    }
    Submit(Commands(engine::ReadHistory{{.queues = {queues.begin(), queues.end()},
                                         .task_ids = {ids.begin(), ids.end()},
                                         .finds_copies = is_first_round_}}),
           &IdSearch::OnHistory);
  }

  void OnHistory(const Replies& replies) {
    if (!replies[0].ok()) return Step();  // the queues have been deleted
    const auto& page = std::get<engine::HistoryPage>(*replies[0]);
    result_.history_enabled = page.is_enabled;
    if (page.kept_since) result_.kept_since = TimeText(*page.kept_since);
    for (const engine::HistoryRow& row : page.rows) {
      const auto is_wanted = [&row](const TaskName& name) {
        return name.queue == row.queue && name.task_id == row.entry.task_id;
      };
      if (std::ranges::none_of(names_, is_wanted)) continue;
      Add(row.entry.sequence,
          FinishedTaskResponse(row, May("cloudtasks.tasks.fullView", row.queue)));
    }
    if (is_first_round_) copies_ = page.copies;
    letter_reads_.clear();
    for (const TaskName& name : names_) {
      if (!May("sluice.deadLetters.list", name.queue)) continue;
      letter_reads_.push_back(
          {name.queue, {.count_max = engine::kCopiesFoundMax, .task_ids = {name.task_id}}});
    }
    ReadDeadLetters();
  }

  void OnDeadLetters(const Replies& replies) {
    std::vector<engine::ListDeadLetters> reads = std::exchange(letter_reads_, {});
    for (std::size_t i = 0; i < replies.size(); ++i) {
      if (!replies[i].ok()) continue;
      auto& [queue, selection] = reads[i];
      const std::string& id = selection.task_ids.front();
      const auto& step = std::get<core::DeadLetterStep>(*replies[i]);
      for (const core::DeadLetter& letter : step.letters) {
        const core::TaskBody& body = *letter.task.body;
        if (body.task_id != id && core::OriginalId(body) != id) continue;
        Add(body.sequence, ExplainDeadLetter(queue, letter, now(), ResponsesOf(queue)));
      }
      selection.after = step.next;
      selection.count_max -= step.letters.size();
      if (step.next && selection.count_max > 0) letter_reads_.push_back(std::move(reads[i]));
    }
    ReadDeadLetters();
  }

  void ReadDeadLetters() {
    if (!letter_reads_.empty())
      return Submit({letter_reads_.begin(), letter_reads_.end()}, &IdSearch::OnDeadLetters);
    if (!std::exchange(is_first_round_, false)) return Step();
    names_ = std::exchange(copies_, {});
    FindLiveTasks();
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

  void Finish() {
    std::multimap<core::Sequence, responses::Task> copies;
    for (auto& [name, latest] : found_) {
      if (std::ranges::count(ids_, name.substr(name.rfind('/') + 1)) > 0) {
        result_.tasks.push_back(std::move(latest.task));
      } else {
        copies.emplace(latest.sequence, std::move(latest.task));
      }
    }
    for (auto& [sequence, copy] : copies) result_.copies.push_back(std::move(copy));
    result_.now = TimeText(now());
    respond_(OkResponse(result_));
  }

  /// `next` gets no error other than NOT_FOUND.
  void Submit(std::vector<engine::Command> commands, void (IdSearch::*next)(const Replies&)) {
    SubmitAll(*api_.parts.engine, *api_.parts.worker, std::move(commands),
              [self = shared_from_this(), next](const Replies& replies) {
                const Status error = FirstErrorExceptNotFound(replies);
                if (!error.ok()) return self->respond_(ErrorResponse(error));
                (*self.*next)(replies);
              });
  }

  [[nodiscard]] Time now() const { return api_.parts.engine->now(); }
  [[nodiscard]] bool May(std::string_view permission, const QueueName& queue) const {
    return Allows(api_, request_, permission, queue.ToString());
  }
  [[nodiscard]] ResponseAccess ResponsesOf(const QueueName& queue) const {
    return ResponseAccessOf(api_, request_, queue.ToString());
  }

  const Context& api_;
  const Request request_;
  const std::vector<std::string> ids_;
  const Respond respond_;
  std::optional<QueueName> after_;
  bool is_first_round_ = true;
  std::vector<TaskName> names_;                        // of the current round
  std::vector<TaskName> copies_;                       // for the second one
  std::vector<engine::ListDeadLetters> letter_reads_;  // the next step of each unfinished name
  std::map<std::string, Latest> found_;
  responses::FoundTasks result_;
};

}  // namespace

void FindTasks(Context& api, const Request& request, const Respond& respond) {
  StatusOr<std::vector<std::string>> ids = ParseFindRequest(request.body);
  if (!ids.ok()) return respond(ErrorResponse(ids.status()));
  std::make_shared<IdSearch>(api, request, *std::move(ids), respond)->Step();
}

}  // namespace sluice::admin::handlers

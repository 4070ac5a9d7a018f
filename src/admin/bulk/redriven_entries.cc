// SPDX-License-Identifier: Apache-2.0
#include "admin/bulk/redriven_entries.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "admin/submit_all.h"

namespace sluice::admin::handlers {
namespace {

/// Identifies a task across its redrives.
std::pair<std::string, Time> FirstCreation(const core::HistoryEntry& entry) {
  if (entry.origin) return {entry.origin->task_id, entry.origin->create_time};
  return {entry.task_id, entry.create_time};
}

void EraseSuperseded(const engine::HistoryPage& others, engine::HistoryPage* page) {
  std::map<std::pair<std::string, Time>, engine::HistoryNumber> latest;
  for (const auto* rows : {&others.rows, &std::as_const(page->rows)}) {
    for (const engine::HistoryRow& row : *rows) {
      engine::HistoryNumber& number = latest[FirstCreation(row.entry)];
      if (row.entry.body != nullptr) number = std::max(number, row.number);
    }
  }
  std::erase_if(page->rows, [&latest](const engine::HistoryRow& row) {
    return row.number < latest.at(FirstCreation(row.entry));
  });
}

/// A running selection, whose steps are defined in order. Its callbacks keep it alive. It looks at
/// the dead letters, the queue and the history in the order in which a redriven task moves through
/// them, so that it misses no task that moves meanwhile.
class RedriveSearch : public std::enable_shared_from_this<RedriveSearch> {
 public:
  RedriveSearch(const Context& api, engine::HistoryQuery query, engine::HistoryPage page,
                Respond respond, std::function<void(const FailedEntries&)> then, bool is_for_replay)
      : api_(api),
        is_for_replay_(is_for_replay),
        query_(std::move(query)),
        result_{.page = std::move(page)},
        respond_(std::move(respond)),
        then_(std::move(then)) {}

  void Begin() {
    core::DeadLetterSelection letters{.only_finds_missing = true};
    for (const engine::HistoryRow& row : result_.page.rows) {
      if (IsExamined(row)) letters.sequences.push_back(row.entry.sequence);
    }
    if (letters.sequences.empty()) return then_(result_);
    Submit(Commands(engine::ListDeadLetters{queue(), std::move(letters)}),
           &RedriveSearch::OnLetters);
  }

 private:
  using Replies = std::vector<engine::Reply>;

  [[nodiscard]] bool IsExamined(const engine::HistoryRow& row) const {
    return !is_for_replay_ || (row.entry.body != nullptr && !row.entry.is_copy());
  }
  [[nodiscard]] const QueueName& queue() const { return query_.queues.front(); }

  void OnLetters(const Replies& replies) {
    if (!replies[0].ok()) return respond_(ErrorResponse(replies[0].status()));
    const auto& gone = std::get<core::DeadLetterStep>(*replies[0]).not_found;
    without_letter_.insert(gone.begin(), gone.end());
    // A redrive replaces a generated id, and records that as a copy of both earlier ids.
    std::set<std::string> generated;
    for (const engine::HistoryRow& row : result_.page.rows) {
      if (!is_for_replay_) {
        // Without its request, an entry does not tell whether its id was generated.
        if (without_letter_.contains(row.entry.sequence)) generated.insert(row.entry.task_id);
        continue;
      }
      if (row.entry.body == nullptr) continue;
      ids_.insert(FirstCreation(row.entry).first);
      if (!row.entry.body->is_generated_id) continue;
      generated.insert(FirstCreation(row.entry).first);
      if (without_letter_.contains(row.entry.sequence)) generated.insert(row.entry.task_id);
    }
    searched_ids_.assign(generated.begin(), generated.end());
    std::vector<engine::Command> searches;
    searches.reserve(searched_ids_.size());
    for (const std::string& id : searched_ids_) {
      searches.emplace_back(
          engine::ReadHistory{{.queues = {queue()}, .task_ids = {id}, .finds_copies = true}});
    }
    Submit(std::move(searches), &RedriveSearch::OnCopies);
  }

  void OnCopies(const Replies& replies) {
    for (std::size_t i = 0; i < replies.size(); ++i) {
      if (!replies[i].ok()) return respond_(ErrorResponse(replies[i].status()));
      for (const TaskName& copy : std::get<engine::HistoryPage>(*replies[i]).copies) {
        if (copy.task_id.find(core::kReplayMark) != std::string::npos) continue;
        later_ids_[searched_ids_[i]].push_back(copy.task_id);
        if (core::IdBeforeMark(copy.task_id) == copy.task_id) ids_.insert(copy.task_id);
      }
    }
    if (!is_for_replay_) return LookUpLaterTasks();
    Submit(Commands(engine::ReadHistory{{.queues = {queue()},
                                         .task_ids = {ids_.begin(), ids_.end()},
                                         .end = query_.end,
                                         .from = query_.from,
                                         .before = query_.before}}),
           &RedriveSearch::OnLatestFailures);
  }

  void OnLatestFailures(const Replies& replies) {
    if (!replies[0].ok()) return respond_(ErrorResponse(replies[0].status()));
    EraseSuperseded(std::get<engine::HistoryPage>(*replies[0]), &result_.page);
    LookUpLaterTasks();
  }

  void LookUpLaterTasks() {
    std::vector<engine::Command> lookups;
    for (const engine::HistoryRow& row : result_.page.rows) {
      if (!without_letter_.contains(row.entry.sequence)) continue;
      std::vector<std::string>& later = later_ids_[row.entry.task_id];
      if (row.entry.body == nullptr) {
        later.push_back(row.entry.task_id);
      } else if (!row.entry.body->is_generated_id) {
        later = {row.entry.task_id};
      }
      for (const std::string& id : later) {
        names_.push_back(id);
        lookups.emplace_back(engine::GetTask{{queue(), id}});
      }
    }
    if (lookups.empty()) return Finish();
    Submit(std::move(lookups), &RedriveSearch::OnWaitingTasks);
  }

  void OnWaitingTasks(const Replies& replies) {
    for (const engine::Reply& reply : replies) {
      if (absl::IsNotFound(reply.status())) continue;
      if (!reply.ok()) return respond_(ErrorResponse(reply.status()));
      const core::TaskBody& task = *std::get<core::Task>(*reply).body;
      latest_[task.task_id] = task.sequence;
    }
    Submit(Commands(engine::ReadHistory{{.queues = {queue()}, .task_ids = names_}}),
           &RedriveSearch::OnFinishedTasks);
  }

  void OnFinishedTasks(const Replies& replies) {
    if (!replies[0].ok()) return respond_(ErrorResponse(replies[0].status()));
    for (const engine::HistoryRow& row : std::get<engine::HistoryPage>(*replies[0]).rows)
      latest_.try_emplace(row.entry.task_id, row.entry.sequence);
    Finish();
  }

  void Finish() {
    result_.redriven = std::erase_if(result_.page.rows, [this](const engine::HistoryRow& row) {
      const auto is_later = [&](const std::string& id) { return latest_[id] > row.entry.sequence; };
      return without_letter_.contains(row.entry.sequence) &&
             std::ranges::any_of(later_ids_[row.entry.task_id], is_later);
    });
    for (const engine::HistoryRow& row : result_.page.rows) {
      if (IsExamined(row) && !without_letter_.contains(row.entry.sequence)) ++result_.dead_letters;
    }
    then_(result_);
  }

  void Submit(std::vector<engine::Command> commands, void (RedriveSearch::*next)(const Replies&)) {
    if (commands.empty()) return (this->*next)({});
    SubmitAll(*api_.parts.engine, *api_.parts.worker, std::move(commands),
              std::bind_front(next, shared_from_this()));
  }

  const Context& api_;
  const bool is_for_replay_;  // otherwise, all rows count, and none supersedes another
  const engine::HistoryQuery query_;
  FailedEntries result_;
  const Respond respond_;
  const std::function<void(const FailedEntries&)> then_;
  std::set<core::Sequence> without_letter_;  // of examined rows
  std::set<std::string> ids_;                // all that the tasks of the page have had
  std::vector<std::string> searched_ids_;    // in the order of the replies to OnCopies
  /// For the id of a failed task, the ids that a redrive or an edit of it would have.
  std::map<std::string, std::vector<std::string>> later_ids_;
  std::vector<std::string> names_;                // those of the tasks whose dead letter is gone
  std::map<std::string, core::Sequence> latest_;  // the last task that has had each of these
};

}  // namespace

void LeaveOutRedriven(const Context& api, const engine::HistoryQuery& query,
                      engine::HistoryPage page, const Respond& respond,
                      std::function<void(const FailedEntries&)> then) {
  std::make_shared<RedriveSearch>(api, query, std::move(page), respond, std::move(then),
                                  /*is_for_replay=*/true)
      ->Begin();
}

void FindRedriven(const Context& api, const QueueName& queue, const engine::HistoryPage& page,
                  const Respond& respond,
                  std::function<void(const std::set<engine::HistoryNumber>&)> then) {
  engine::HistoryPage failed;
  std::set<engine::HistoryNumber> numbers;
  for (const engine::HistoryRow& row : page.rows) {
    if (row.entry.end != core::TaskEnd::kExhausted && row.entry.end != core::TaskEnd::kExpired)
      continue;
    failed.rows.push_back(row);
    numbers.insert(row.number);
  }
  auto finish = [numbers, then = std::move(then)](const FailedEntries& left) mutable {
    for (const engine::HistoryRow& row : left.page.rows) numbers.erase(row.number);
    then(numbers);
  };
  std::make_shared<RedriveSearch>(api, engine::HistoryQuery{.queues = {queue}}, std::move(failed),
                                  respond, std::move(finish), /*is_for_replay=*/false)
      ->Begin();
}

}  // namespace sluice::admin::handlers

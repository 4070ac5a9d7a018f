// SPDX-License-Identifier: Apache-2.0
#include "admin/dead_letters/dead_letters.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "admin/audit.h"
#include "admin/dead_letters/dead_letter_groups.h"
#include "admin/dead_letters/dead_letter_scan.h"
#include "admin/explain/ended_task.h"
#include "admin/submit_all.h"
#include "base/json_codec.h"
#include "engine/engine.h"

namespace sluice::admin {
namespace {

using Json = nlohmann::json;
using Verb = DeadLetterRequest::Verb;

// Redriven or deleted in one step.
constexpr std::size_t kLettersPerStep = 64;
// Names of tasks in a response; the counts include the others.
constexpr std::size_t kNamesReportedMax = 1000;
// A page ends when its rows have this much JSON.
constexpr std::size_t kLetterPageBytesMax = std::size_t{4} << 20;

std::vector<std::string> IdTexts(const std::vector<core::Sequence>& sequences) {
  std::vector<std::string> ids;
  ids.reserve(sequences.size());
  for (const core::Sequence sequence : sequences) ids.push_back(std::to_string(sequence));
  return ids;
}

/// The ids of a request, of dead letters or of tasks, for which no dead letter was found yet.
class MissingLetters {
 public:
  explicit MissingLetters(const DeadLetterRequest& request)
      : sequences_(request.selection.sequences), tasks_(request.tasks) {}

  void Found(core::Sequence sequence) { std::erase(sequences_, sequence); }
  void Found(const std::string& task_id) { tasks_.erase(task_id); }

  /// Returns nullopt if the request names no ids.
  [[nodiscard]] std::optional<std::vector<std::string>> Ids(
      const DeadLetterRequest& request) const {
    if (!request.tasks.empty()) return std::vector<std::string>(tasks_.begin(), tasks_.end());
    if (!request.selection.sequences.empty()) return IdTexts(sequences_);
    return std::nullopt;
  }

 private:
  std::vector<core::Sequence> sequences_;
  std::set<std::string> tasks_;
};

// --- List ---

class LetterPage {
 public:
  LetterPage(DeadLetterRequest request, const Respond& respond)
      : request_(std::move(request)),
        missing_(request_),
        budget_(request_.allows_partial, respond) {}

  /// False if `letter` belongs to the next page.
  bool Add(const core::DeadLetter& letter) {
    const bool is_selected = request_.Selects(letter);
    const bool is_full =
        rows_.size() >= request_.selection.count_max || bytes_ >= kLetterPageBytesMax;
    has_more_ =
        request_.selection.sequences.empty() && ((is_selected && is_full) || !budget_.Take(letter));
    if (has_more_) return false;
    last_ = {letter.end_time, letter.task.body->sequence};
    if (!is_selected) return true;
    rows_.push_back(
        DeadLetterResponse(request_.queue, letter, request_.is_full, request_.responses));
    bytes_ += SerializeJsonLossy(responses::ToJson(rows_.back())).size();
    missing_.Found(letter.task.body->sequence);
    missing_.Found(letter.task.body->task_id);
    return true;
  }

  responses::DeadLetterPage Take(std::uint64_t dropped) {
    responses::DeadLetterPage page{std::move(rows_)};
    if (dropped > 0) page.dropped = dropped;
    if (has_more_) page.next_page_token = PageTokenOf(last_);
    // Other pages may have what this one lacks.
    if (!has_more_ && !request_.selection.after) page.not_found = missing_.Ids(request_);
    return page;
  }

 private:
  const DeadLetterRequest request_;
  MissingLetters missing_;
  ScanBudget budget_;
  std::vector<responses::DeadLetter> rows_;
  std::size_t bytes_ = 0;
  core::DeadLetterCursor last_;
  bool has_more_ = false;
};

void ListLetters(DeadLetterRequest request, engine::Engine& engine, env::Executor& worker,
                 const Respond& respond) {
  engine::ListDeadLetters first{request.queue, request.selection};
  // One more than the page shows whether there is a next one.
  first.selection.count_max = request.selects_by_content()
                                  ? kLettersPerScanStep
                                  : std::min(kLettersPerScanStep, request.selection.count_max + 1);
  const auto page = std::make_shared<LetterPage>(std::move(request), respond);
  ScanDeadLetters(
      std::move(first), engine, worker,
      [page](const core::DeadLetter& letter) { return page->Add(letter); },
      [page, respond](const Status& status, std::uint64_t dropped) {
        respond(status.ok() ? OkResponse(page->Take(dropped)) : ErrorResponse(status));
      });
}

// --- Redrive and delete ---

/// A running request. If a step needs more than the heads of its dead letters, it first reads them,
/// and then changes those that match by their ids. Its callbacks keep it alive.
class LetterChange : public std::enable_shared_from_this<LetterChange> {
 public:
  LetterChange(DeadLetterRequest request, engine::Engine& engine, env::Executor& worker,
               Respond respond)
      : request_(std::move(request)),
        engine_(engine),
        worker_(worker),
        respond_(std::move(respond)),
        next_(request_.selection),
        missing_(request_) {
    next_.count_max = kLettersPerStep;
  }

  void Step() {
    task_ids_.clear();
    const bool needs_names = request_.verb == Verb::kDelete && deleted_.size() < kNamesReportedMax;
    if (request_.selects_by_content() || needs_names) {
      return Submit(engine::ListDeadLetters{request_.queue, next_}, &LetterChange::OnRead);
    }
    Submit(Change(next_), &LetterChange::OnSelectedAndChanged);
  }

 private:
  void OnRead(const core::DeadLetterStep& step) {
    Advance(step);
    core::DeadLetterSelection chosen{.are_replaced = request_.selection.are_replaced};
    for (const core::DeadLetter& letter : step.letters) {
      if (!request_.Selects(letter)) continue;
      chosen.sequences.push_back(letter.task.body->sequence);
      task_ids_[letter.task.body->sequence] = letter.task.body->task_id;
    }
    if (chosen.sequences.empty()) return Continue();
    Submit(Change(chosen), &LetterChange::OnChanged);
  }

  void OnSelectedAndChanged(const core::DeadLetterStep& step) {
    Advance(step);
    OnChanged(step);
  }

  void OnChanged(const core::DeadLetterStep& step) {
    done_count_ += step.sent.size() + step.deleted.size();
    for (const core::DeadLetterStep::Sent& sent : step.sent) {
      Found(sent.sequence);
      if (redriven_.size() == kNamesReportedMax) continue;
      redriven_.push_back({std::to_string(sent.sequence), FullName(sent.new_id)});
    }
    for (const core::Sequence sequence : step.taken) {
      Found(sequence);
      taken_.push_back(sequence);
    }
    for (const core::Sequence sequence : step.copied) {
      Found(sequence);
      copied_.push_back(sequence);
    }
    for (const core::Sequence sequence : step.deleted) {
      Found(sequence);
      if (deleted_.size() == kNamesReportedMax || !task_ids_.contains(sequence)) continue;
      deleted_.push_back(FullName(task_ids_[sequence]));
    }
    Continue();
  }

  void Advance(const core::DeadLetterStep& step) {
    next_.after = step.next;
    // Excludes dead letters of tasks that this request redrives and that fail again.
    if (next_.sequence_before == 0) next_.sequence_before = step.sequence_end;
  }

  void Continue() {
    if (next_.after) return Step();
    if (request_.verb == Verb::kRedrive) {
      responses::DeadLettersRedriven result{.redriven = done_count_,
                                            .name_taken = IdTexts(taken_),
                                            .tasks = std::move(redriven_),
                                            .not_found = missing_.Ids(request_)};
      if (!copied_.empty()) result.already_replayed = IdTexts(copied_);
      return Finish(OkResponse(result));
    }
    Finish(OkResponse(responses::DeadLettersDeleted{.deleted = done_count_,
                                                    .deleted_tasks = std::move(deleted_),
                                                    .not_found = missing_.Ids(request_)}));
  }

  void Fail(const Status& status) {
    if (done_count_ == 0) return Finish(ErrorResponse(status));
    Finish(ErrorResponse(Status(
        status.code(), fmt::format("{} dead letters were processed and the rest are unchanged: {}",
                                   done_count_, Message(status)))));
  }

  void Finish(net::HttpResponse response) {
    const WorkChange change =
        request_.verb == Verb::kDelete ? WorkChange::kRemoved : WorkChange::kQueued;
    respond_(WithWorkCount(change, done_count_, std::move(response)));
  }

  void Found(core::Sequence sequence) {
    missing_.Found(sequence);
    if (task_ids_.contains(sequence)) missing_.Found(task_ids_[sequence]);
  }

  [[nodiscard]] std::string FullName(const std::string& task_id) const {
    return TaskName{request_.queue, task_id}.ToString();
  }

  [[nodiscard]] engine::Command Change(const core::DeadLetterSelection& selection) const {
    if (request_.verb == Verb::kDelete) return engine::DeleteDeadLetters{request_.queue, selection};
    return engine::RedriveDeadLetters{request_.queue, selection};
  }

  void Submit(engine::Command command, void (LetterChange::*next)(const core::DeadLetterStep&)) {
    SubmitAll(engine_, worker_, Commands(std::move(command)),
              [self = shared_from_this(), next](const std::vector<engine::Reply>& replies) {
                if (!replies[0].ok()) return self->Fail(replies[0].status());
                (*self.*next)(std::get<core::DeadLetterStep>(*replies[0]));
              });
  }

  const DeadLetterRequest request_;
  engine::Engine& engine_;
  env::Executor& worker_;
  const Respond respond_;
  core::DeadLetterSelection next_;                  // of the next step
  std::map<core::Sequence, std::string> task_ids_;  // of this step, if it was read
  MissingLetters missing_;
  std::uint64_t done_count_ = 0;
  std::vector<core::Sequence> taken_;
  std::vector<core::Sequence> copied_;
  std::vector<responses::RedrivenTask> redriven_;
  std::vector<std::string> deleted_;
};

}  // namespace

void RunDeadLetters(DeadLetterRequest request, engine::Engine& engine, env::Executor& worker,
                    const Respond& respond) {
  if (request.verb == Verb::kList) return ListLetters(std::move(request), engine, worker, respond);
  if (request.verb == Verb::kGroups) {
    return GroupDeadLetters(std::move(request), engine, worker, respond);
  }
  std::make_shared<LetterChange>(std::move(request), engine, worker, respond)->Step();
}

}  // namespace sluice::admin

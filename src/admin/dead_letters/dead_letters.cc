// SPDX-License-Identifier: Apache-2.0
#include "admin/dead_letters/dead_letters.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "admin/audit.h"
#include "admin/dead_letters/dead_letter_groups.h"
#include "admin/dead_letters/dead_letter_scan.h"
#include "admin/explain/ended_task.h"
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
  LetterPage(const DeadLetterRequest& request, const Steps& steps)
      : request_(request), missing_(request), budget_(request.allows_partial, steps) {}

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
  const DeadLetterRequest& request_;
  MissingLetters missing_;
  ScanBudget budget_;
  std::vector<responses::DeadLetter> rows_;
  std::size_t bytes_ = 0;
  core::DeadLetterCursor last_;
  bool has_more_ = false;
};

AsyncResponse ListLetters(Steps& steps, const DeadLetterRequest& request) {
  engine::ListDeadLetters first{request.queue, request.selection};
  // One more than the page shows whether there is a next one.
  first.selection.count_max = request.selects_by_content()
                                  ? kLettersPerScanStep
                                  : std::min(kLettersPerScanStep, request.selection.count_max + 1);
  LetterPage page(request, steps);
  SLUICE_CO_ASSIGN_OR_RETURN(
      const std::uint64_t dropped,
      co_await ScanDeadLetters(steps, first, std::bind_front(&LetterPage::Add, &page)));
  co_return OkResponse(page.Take(dropped));
}

// --- Redrive and delete ---

/// The ids of the tasks in a step, if it has read its dead letters.
using TaskIds = std::map<core::Sequence, std::string>;

/// What a redrive or a delete has done so far.
class ChangedLetters {
 public:
  explicit ChangedLetters(const DeadLetterRequest& request)
      : request_(request), missing_(request) {}

  void Add(const core::DeadLetterStep& step, const TaskIds& task_ids) {
    const auto found = [&](core::Sequence sequence) {
      missing_.Found(sequence);
      if (task_ids.contains(sequence)) missing_.Found(task_ids.at(sequence));
    };
    count_ += step.sent.size() + step.deleted.size();
    for (const core::DeadLetterStep::Sent& sent : step.sent) {
      found(sent.sequence);
      if (redriven_.size() == kNamesReportedMax) continue;
      redriven_.push_back({std::to_string(sent.sequence), FullName(sent.new_id)});
    }
    std::ranges::for_each(step.taken, found);
    taken_.append_range(step.taken);
    std::ranges::for_each(step.copied, found);
    copied_.append_range(step.copied);
    for (const core::Sequence sequence : step.deleted) {
      found(sequence);
      if (needs_names() && task_ids.contains(sequence))
        deleted_.push_back(FullName(task_ids.at(sequence)));
    }
  }

  [[nodiscard]] std::uint64_t count() const { return count_; }
  /// Whether the response has room for the names of more deleted tasks.
  [[nodiscard]] bool needs_names() const {
    return request_.verb == Verb::kDelete && deleted_.size() < kNamesReportedMax;
  }

  [[nodiscard]] net::HttpResponse ToResponse() const {
    if (request_.verb == Verb::kDelete) {
      return OkResponse(responses::DeadLettersDeleted{
          .deleted = count_, .deleted_tasks = deleted_, .not_found = missing_.Ids(request_)});
    }
    responses::DeadLettersRedriven result{.redriven = count_,
                                          .name_taken = IdTexts(taken_),
                                          .tasks = redriven_,
                                          .not_found = missing_.Ids(request_)};
    if (!copied_.empty()) result.already_replayed = IdTexts(copied_);
    return OkResponse(result);
  }

 private:
  [[nodiscard]] std::string FullName(const std::string& task_id) const {
    return TaskName{request_.queue, task_id}.ToString();
  }

  const DeadLetterRequest& request_;
  MissingLetters missing_;
  std::uint64_t count_ = 0;
  std::vector<core::Sequence> taken_;
  std::vector<core::Sequence> copied_;
  std::vector<responses::RedrivenTask> redriven_;
  std::vector<std::string> deleted_;
};

engine::Command ChangeCommand(const DeadLetterRequest& request,
                              const core::DeadLetterSelection& selection) {
  if (request.verb == Verb::kDelete) return engine::DeleteDeadLetters{request.queue, selection};
  return engine::RedriveDeadLetters{request.queue, selection};
}

/// Changes those of `letters` that the request selects.
AsyncStatus ChangeReadLetters(Steps& steps, const DeadLetterRequest& request,
                              const std::vector<core::DeadLetter>& letters,
                              ChangedLetters& changed) {
  core::DeadLetterSelection chosen{.are_replaced = request.selection.are_replaced};
  TaskIds task_ids;
  for (const core::DeadLetter& letter : letters) {
    if (!request.Selects(letter)) continue;
    chosen.sequences.push_back(letter.task.body->sequence);
    task_ids[letter.task.body->sequence] = letter.task.body->task_id;
  }
  if (chosen.sequences.empty()) co_return Status();
  SLUICE_CO_ASSIGN_OR_RETURN(
      const auto step, co_await steps.Run<core::DeadLetterStep>(ChangeCommand(request, chosen)));
  changed.Add(step, task_ids);
  co_return Status();
}

AsyncStatus ChangeAllLetters(Steps& steps, const DeadLetterRequest& request,
                             ChangedLetters& changed) {
  core::DeadLetterSelection next = request.selection;
  next.count_max = kLettersPerStep;
  do {
    core::DeadLetterStep step;
    // If a step needs more than the heads of its dead letters, it reads them first.
    if (request.selects_by_content() || changed.needs_names()) {
      SLUICE_CO_ASSIGN_OR_RETURN(step, co_await steps.Run<core::DeadLetterStep>(
                                           engine::ListDeadLetters{request.queue, next}));
      SLUICE_CO_RETURN_IF_ERROR(co_await ChangeReadLetters(steps, request, step.letters, changed));
    } else {
      SLUICE_CO_ASSIGN_OR_RETURN(
          step, co_await steps.Run<core::DeadLetterStep>(ChangeCommand(request, next)));
      changed.Add(step, {});
    }
    next.after = step.next;
    // Excludes dead letters of tasks that this request redrives and that fail again.
    if (next.sequence_before == 0) next.sequence_before = step.sequence_end;
  } while (next.after);
  co_return Status();
}

AsyncResponse ChangeLetters(Steps& steps, const DeadLetterRequest& request) {
  ChangedLetters changed(request);
  Status status = co_await ChangeAllLetters(steps, request, changed);
  if (!status.ok() && changed.count() > 0) {
    status = WithPrefix(
        fmt::format("{} dead letters were processed and the rest are unchanged", changed.count()),
        status);
  }
  co_return WithWorkCount(
      request.verb == Verb::kDelete ? WorkChange::kRemoved : WorkChange::kQueued, changed.count(),
      status.ok() ? changed.ToResponse() : ErrorResponse(status));
}

}  // namespace

AsyncResponse RunDeadLetters(Steps& steps, const DeadLetterRequest& request) {
  if (request.verb == Verb::kList) return ListLetters(steps, request);
  if (request.verb == Verb::kGroups) return GroupDeadLetters(steps, request);
  return ChangeLetters(steps, request);
}

}  // namespace sluice::admin

// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/queue_search.h"

#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include "admin/dead_letters/dead_letter_scan.h"
#include "admin/explain/ended_task.h"
#include "admin/explain/task.h"
#include "admin/tasks/search_progress.h"
#include "admin/tasks/search_text.h"
#include "admin/tasks/task_list.h"
#include "base/value_text.h"
#include "core/tasks/flows/task_key.h"

namespace sluice::admin::handlers {
namespace {

bool HasFilters(const TaskSelection& selection) {
  return !selection.key.empty() || selection.outcome || selection.from != absl::InfinitePast() ||
         selection.before != absl::InfiniteFuture();
}

/// One call of a search, which fills one page.
class QueueSearch {
 public:
  QueueSearch(const Context& api, const Request& request, Steps& steps, const SearchQuery& query,
              const SearchProgress& progress)
      : steps_(steps),
        query_(query),
        scope_{.is_history_only = query_.is_history_only,
               .may_read_dead_letters =
                   Allows(api, request, "sluice.deadLetters.list", queue().ToString()),
               .may_read_bodies =
                   Allows(api, request, "cloudtasks.tasks.fullView", queue().ToString()),
               .has_filters = HasFilters(query_.selection)},
        responses_(ResponseAccessOf(api, request, queue().ToString())),
        text_(queue(), query_.text, scope_.may_read_bodies),
        progress_(progress) {}

  AsyncOr<responses::SearchedTasks> Run() {
    SLUICE_CO_ASSIGN_OR_RETURN(const auto found,
                               co_await steps_.Run<core::Queue>(engine::GetQueue{queue()}));
    targets_ = found.config.targets;
    for (std::size_t count = 0; MoveToNextPlace() && !is_page_full_ && count < kSearchStepsPerCall;
         ++count) {
      const SearchPosition first = progress_.next;
      if (first.place == SearchPlace::kWaiting) {
        SLUICE_CO_RETURN_IF_ERROR(co_await SearchWaitingTasks(first));
      } else if (first.place == SearchPlace::kDeadLetters) {
        SLUICE_CO_RETURN_IF_ERROR(co_await SearchDeadLetters(first));
      } else {
        SLUICE_CO_RETURN_IF_ERROR(co_await SearchHistory(first));
      }
      candidates_.clear();
    }
    page_.now = TimeText(steps_.now());
    page_.searched.bodies = scope_.may_read_bodies;
    page_.searched.summary = DescribeSearch(progress_, scope_, page_.searched);
    if (!progress_.is_done()) page_.next_page_token = progress_.ToToken();
    co_return std::move(page_);
  }

 private:
  /// A task that belongs on the page, unless a second look at it says otherwise.
  struct Candidate {
    responses::Task task;
    responses::TextMatch match;
    bool needs_second_look = false;
  };

  /// Skips the places outside the scope, and begins the second pass after the first. Returns false
  /// once the search is complete.
  bool MoveToNextPlace() {
    SearchPosition& next = progress_.next;
    if (progress_.is_done() && progress_.is_first_pass) {
      progress_.is_first_pass = false;
      next = progress_.first_partial_match;
    }
    while (!scope_.Includes(next.place)) next = next.NextPlace();
    return !progress_.is_done();
  }

  /// Returns how the task at `position` matches, if it belongs on this page. If the page has no
  /// room for it, the search stops there.
  std::optional<responses::TextMatch> Visit(const SearchedParts& task,
                                            const SearchPosition& position) {
    ++page_.searched.tasks_read;
    std::optional<responses::TextMatch> match = text_.ExactMatch(task);
    if (!progress_.is_first_pass) {
      match = match ? std::nullopt : text_.PartialMatch(task);
    } else if (!match && !progress_.has_seen_partial_match() && text_.PartialMatch(task)) {
      progress_.first_partial_match = position;
    }
    if (!match || page_.tasks.size() + candidates_.size() < query_.page_size) return match;
    is_page_full_ = true;
    progress_.next = position;
    return std::nullopt;
  }

  /// Moves on to `next` after a step, or to the following place if its number is zero.
  void Advance(const SearchPosition& next) {
    if (!is_page_full_) progress_.next = next.number != 0 ? next : next.NextPlace();
  }

  AsyncStatus SearchWaitingTasks(SearchPosition position) {
    const core::Sequence after = position.number == 0 ? 0 : position.number - 1;
    const engine::ListTasks list{queue(), after, kWaitingTasksPerSearchStep};
    SLUICE_CO_ASSIGN_OR_RETURN(const auto page, co_await steps_.Run<engine::TaskPage>(list));
    std::vector<engine::Command> explanations;
    for (const core::Task& task : page.tasks) {
      const core::TaskBody& body = *task.body;
      position = {SearchPlace::kWaiting, body.sequence, body.create_time};
      if (!key().empty() && KeyOf(body) != key()) continue;
      std::optional<responses::TextMatch> match = Visit(SearchedParts::Of(body), position);
      if (is_page_full_) break;
      if (!match) continue;
      candidates_.push_back({.match = *std::move(match)});
      explanations.emplace_back(engine::ExplainTask{{queue(), body.task_id}});
    }
    position.number = page.next_after == 0 ? 0 : page.next_after + 1;
    Advance(position);

    const Replies replies = co_await steps_.RunAll(std::move(explanations));
    SLUICE_CO_RETURN_IF_ERROR(FirstErrorExceptNotFound(replies));
    for (auto [candidate, reply] : std::views::zip(candidates_, replies)) {
      if (!reply.ok()) continue;  // The task has just ended, so a later place has it.
      const auto& explanation = std::get<core::Explanation>(*reply);
      const core::TaskBody& body = *explanation.task.body;
      responses::Task task =
          TaskResponse({queue(), body.task_id}, explanation, steps_.now(), responses_);
      task.key = KeyOf(body);
      Add(std::move(task), std::move(candidate.match));
    }
    co_return Status();
  }

  AsyncStatus SearchDeadLetters(SearchPosition first) {
    engine::ListDeadLetters list{queue(), {.count_max = kLettersPerScanStep, .key = key()}};
    if (first.number != 0) list.selection.after = {first.time, first.number - 1};
    SLUICE_CO_ASSIGN_OR_RETURN(const auto step, co_await steps_.Run<core::DeadLetterStep>(list));
    for (const core::DeadLetter& letter : step.letters) {
      const core::TaskBody& body = *letter.task.body;
      std::optional<responses::TextMatch> match = Visit(
          SearchedParts::Of(body), {SearchPlace::kDeadLetters, body.sequence, letter.end_time});
      if (is_page_full_) break;
      if (!match) continue;
      responses::Task task = ExplainDeadLetter(queue(), letter, steps_.now(), responses_);
      task.key = KeyOf(body);
      Add(std::move(task), *std::move(match));
    }
    SearchPosition next{SearchPlace::kDeadLetters};
    if (step.next) next = {next.place, step.next->sequence + 1, step.next->end_time};
    Advance(next);
    co_return Status();
  }

  AsyncStatus SearchHistory(SearchPosition position) {
    const TaskSelection& selection = query_.selection;
    const engine::ReadHistory read{
        {.queues = {queue()},
         .key = key(),
         .end = selection.outcome,
         .from = selection.from,
         .before = selection.before,
         .first = position.number == 0 ? engine::kHistoryNumberMax : position.number,
         .count_max = kEntriesPerSearchStep}};
    SLUICE_CO_ASSIGN_OR_RETURN(const auto page, co_await steps_.Run<engine::HistoryPage>(read));
    page_.searched.history_enabled = page.is_enabled;
    if (page.kept_since) page_.searched.kept_since = TimeText(*page.kept_since);
    std::vector<engine::Command> lookups;
    for (const engine::HistoryRow& row : page.rows) {
      const core::HistoryEntry& entry = row.entry;
      position = {SearchPlace::kHistory, row.number, entry.end_time};
      if (entry.end == core::TaskEnd::kPurged) continue;
      std::optional<responses::TextMatch> match = Visit(SearchedParts::Of(entry), position);
      if (is_page_full_) break;
      if (progress_.is_first_pass && entry.body == nullptr) ++progress_.without_request;
      if (!match) continue;
      const bool may_be_dead_letter =
          scope_.Includes(SearchPlace::kDeadLetters) &&
          (entry.end == core::TaskEnd::kExhausted || entry.end == core::TaskEnd::kExpired);
      candidates_.push_back({FinishedTaskResponse(row), *std::move(match), may_be_dead_letter});
      if (may_be_dead_letter) {
        lookups.emplace_back(engine::ListDeadLetters{queue(), {.sequences = {entry.sequence}}});
      }
    }
    position.number = page.next;
    Advance(position);

    // A dead letter also has an entry in the history, but the search lists the task only once.
    const Replies replies = co_await steps_.RunAll(std::move(lookups));
    SLUICE_CO_RETURN_IF_ERROR(FirstErrorExceptNotFound(replies));
    auto reply = replies.begin();
    for (Candidate& entry : candidates_) {
      if (entry.needs_second_look && HasListedLetter(*reply++)) continue;
      Add(std::move(entry.task), std::move(entry.match));
    }
    co_return Status();
  }

  [[nodiscard]] bool HasListedLetter(const engine::Reply& reply) const {
    if (!reply.ok()) return false;
    const std::vector<core::DeadLetter>& letters = std::get<core::DeadLetterStep>(*reply).letters;
    if (letters.empty()) return false;
    const SearchedParts letter = SearchedParts::Of(*letters.front().task.body);
    return text_.ExactMatch(letter) || (!progress_.is_first_pass && text_.PartialMatch(letter));
  }

  void Add(responses::Task task, responses::TextMatch match) {
    task.now.reset();
    if (match.field == "WEBHOOK_ID") task.webhook_id = text_.text();
    task.match = std::move(match);
    page_.tasks.push_back(std::move(task));
  }

  [[nodiscard]] const QueueName& queue() const { return query_.selection.queue; }
  [[nodiscard]] const std::string& key() const { return query_.selection.key; }
  [[nodiscard]] std::string KeyOf(const core::TaskBody& task) const {
    return core::NamedKeyOf(task.request, targets_);
  }

  Steps& steps_;
  const SearchQuery& query_;
  const SearchScope scope_;
  const ResponseAccess responses_;
  const SearchText text_;
  core::QueueTargets targets_;
  SearchProgress progress_;
  bool is_page_full_ = false;
  std::vector<Candidate> candidates_;  // of the current step
  responses::SearchedTasks page_;
};

StatusOr<SearchQuery> ParseSearchRequest(std::string_view body) {
  requests::SearchTasks fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  SearchQuery query{.text = fields.text};
  SLUICE_ASSIGN_OR_RETURN(query.selection.queue, QueueName::Parse(fields.queue));
  query.selection.key = fields.key.value_or("");
  query.selection.page_token = fields.page_token.value_or("");
  SLUICE_RETURN_IF_ERROR(CheckSearchText("text", query.text));
  SLUICE_ASSIGN_OR_RETURN(query.page_size,
                          PageSize(fields.page_size, kTaskPageDefault, kTaskPageMax));
  return query;
}

}  // namespace

AsyncOr<responses::SearchedTasks> SearchQueue(const Context& api, const Request& request,
                                              Steps& steps, const SearchQuery& query) {
  SLUICE_CO_ASSIGN_OR_RETURN(const auto progress,
                             SearchProgress::FromToken(query.selection.page_token));
  QueueSearch search(api, request, steps, query, progress);
  co_return co_await search.Run();
}

AsyncResponse SearchTasks(Context& api, const Request& request, Steps& steps) {
  SLUICE_CO_ASSIGN_OR_RETURN(const SearchQuery query, ParseSearchRequest(request.body));
  SLUICE_CO_ASSIGN_OR_RETURN(const auto page, co_await SearchQueue(api, request, steps, query));
  co_return OkResponse(page);
}

}  // namespace sluice::admin::handlers

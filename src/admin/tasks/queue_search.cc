// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/queue_search.h"

#include <memory>
#include <optional>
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

/// One call of a search. Its callbacks keep it alive.
class QueueSearch : public std::enable_shared_from_this<QueueSearch> {
 public:
  using Done = std::function<void(responses::SearchedTasks)>;

  QueueSearch(const Context& api, const Request& request, SearchQuery query,
              const SearchProgress& progress, Respond respond, Done done)
      : api_(api),
        query_(std::move(query)),
        scope_{.is_history_only = query_.is_history_only,
               .may_read_dead_letters =
                   Allows(api, request, "sluice.deadLetters.list", queue().ToString()),
               .may_read_bodies =
                   Allows(api, request, "cloudtasks.tasks.fullView", queue().ToString()),
               .has_filters = HasFilters(query_.selection)},
        responses_(ResponseAccessOf(api, request, queue().ToString())),
        text_(queue(), query_.text, scope_.may_read_bodies),
        respond_(std::move(respond)),
        done_(std::move(done)),
        progress_(progress) {}

  void Begin() { Read(engine::GetQueue{queue()}, &QueueSearch::OnQueue); }

 private:
  using Replies = std::vector<engine::Reply>;

  /// A task that belongs on the page, unless a second look at it says otherwise.
  struct Candidate {
    responses::Task task;
    responses::TextMatch match;
    bool needs_second_look = false;
  };

  void OnQueue(const core::Queue& found) {
    targets_ = found.config.targets;
    Step();
  }

  void Step() {
    SearchPosition& next = progress_.next;
    if (progress_.is_done() && progress_.is_first_pass) {
      progress_.is_first_pass = false;
      next = progress_.first_partial_match;
    }
    while (!scope_.Includes(next.place)) next = next.NextPlace();
    if (progress_.is_done() || is_page_full_ || step_count_ == kSearchStepsPerCall) return Finish();
    ++step_count_;
    if (next.place == SearchPlace::kWaiting) return ReadWaitingTasks(next);
    if (next.place == SearchPlace::kDeadLetters) return ReadDeadLetters(next);
    ReadEntries(next);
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

  // --- Waiting tasks ---

  void ReadWaitingTasks(const SearchPosition& first) {
    const core::Sequence after = first.number == 0 ? 0 : first.number - 1;
    Read(engine::ListTasks{queue(), after, kWaitingTasksPerSearchStep},
         &QueueSearch::OnWaitingTasks);
  }

  void OnWaitingTasks(const engine::TaskPage& page) {
    SearchPosition position = progress_.next;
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
    LookAgain(std::move(explanations), &QueueSearch::OnExplanations);
  }

  void OnExplanations(const Replies& replies) {
    for (std::size_t i = 0; i < replies.size(); ++i) {
      if (!replies[i].ok()) continue;  // The task has just ended, so a later place has it.
      const auto& explanation = std::get<core::Explanation>(*replies[i]);
      const core::TaskBody& body = *explanation.task.body;
      responses::Task task = TaskResponse({queue(), body.task_id}, explanation, now(), responses_);
      task.key = KeyOf(body);
      Add(std::move(task), std::move(candidates_[i].match));
    }
  }

  // --- Dead letters ---

  void ReadDeadLetters(const SearchPosition& first) {
    engine::ListDeadLetters list{queue(), {.count_max = kLettersPerScanStep, .key = key()}};
    if (first.number != 0) list.selection.after = {first.time, first.number - 1};
    Read(std::move(list), &QueueSearch::OnDeadLetters);
  }

  void OnDeadLetters(const core::DeadLetterStep& step) {
    for (const core::DeadLetter& letter : step.letters) {
      const core::TaskBody& body = *letter.task.body;
      std::optional<responses::TextMatch> match = Visit(
          SearchedParts::Of(body), {SearchPlace::kDeadLetters, body.sequence, letter.end_time});
      if (is_page_full_) break;
      if (!match) continue;
      responses::Task task = ExplainDeadLetter(queue(), letter, now(), responses_);
      task.key = KeyOf(body);
      Add(std::move(task), *std::move(match));
    }
    SearchPosition next{SearchPlace::kDeadLetters};
    if (step.next) next = {next.place, step.next->sequence + 1, step.next->end_time};
    Advance(next);
    Step();
  }

  // --- The history ---

  void ReadEntries(const SearchPosition& first) {
    const TaskSelection& selection = query_.selection;
    Read(engine::ReadHistory{{.queues = {queue()},
                              .key = key(),
                              .end = selection.outcome,
                              .from = selection.from,
                              .before = selection.before,
                              .first = first.number == 0 ? engine::kHistoryNumberMax : first.number,
                              .count_max = kEntriesPerSearchStep}},
         &QueueSearch::OnEntries);
  }

  void OnEntries(const engine::HistoryPage& page) {
    page_.searched.history_enabled = page.is_enabled;
    if (page.kept_since) page_.searched.kept_since = TimeText(*page.kept_since);
    SearchPosition position = progress_.next;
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
    LookAgain(std::move(lookups), &QueueSearch::OnLettersOfEntries);
  }

  /// A dead letter also has an entry in the history, but the search lists the task only once.
  void OnLettersOfEntries(const Replies& replies) {
    auto reply = replies.begin();
    for (Candidate& entry : candidates_) {
      if (entry.needs_second_look && HasListedLetter(*reply++)) continue;
      Add(std::move(entry.task), std::move(entry.match));
    }
  }

  [[nodiscard]] bool HasListedLetter(const engine::Reply& reply) const {
    if (!reply.ok()) return false;
    const std::vector<core::DeadLetter>& letters = std::get<core::DeadLetterStep>(*reply).letters;
    if (letters.empty()) return false;
    const SearchedParts letter = SearchedParts::Of(*letters.front().task.body);
    return text_.ExactMatch(letter) || (!progress_.is_first_pass && text_.PartialMatch(letter));
  }

  // --- The page ---

  void Add(responses::Task task, responses::TextMatch match) {
    task.now.reset();
    if (match.field == "WEBHOOK_ID") task.webhook_id = text_.text();
    task.match = std::move(match);
    page_.tasks.push_back(std::move(task));
  }

  void Finish() {
    page_.now = TimeText(now());
    page_.searched.bodies = scope_.may_read_bodies;
    page_.searched.summary = DescribeSearch(progress_, scope_, page_.searched);
    if (!progress_.is_done()) page_.next_page_token = progress_.ToToken();
    done_(std::move(page_));
  }

  template <typename Result>
  void Read(engine::Command command, void (QueueSearch::*next)(const Result&)) {
    SubmitOne<Result>(
        api_, std::move(command), respond_,
        [self = shared_from_this(), next](const Result& result) { (*self.*next)(result); });
  }

  /// Asks the engine about the candidates, lets `add` put them on the page, and takes the next
  /// step. `add` gets no error other than NOT_FOUND.
  void LookAgain(std::vector<engine::Command> commands, void (QueueSearch::*add)(const Replies&)) {
    SubmitAll(*api_.parts.engine, *api_.parts.worker, std::move(commands),
              [self = shared_from_this(), add](const Replies& replies) {
                const Status error = FirstErrorExceptNotFound(replies);
                if (!error.ok()) return self->respond_(ErrorResponse(error));
                (*self.*add)(replies);
                self->candidates_.clear();
                self->Step();
              });
  }

  [[nodiscard]] const QueueName& queue() const { return query_.selection.queue; }
  [[nodiscard]] const std::string& key() const { return query_.selection.key; }
  [[nodiscard]] Time now() const { return api_.parts.engine->now(); }
  [[nodiscard]] std::string KeyOf(const core::TaskBody& task) const {
    return core::NamedKeyOf(task.request, targets_);
  }

  const Context& api_;
  const SearchQuery query_;
  const SearchScope scope_;
  const ResponseAccess responses_;
  const SearchText text_;
  const Respond respond_;
  const Done done_;
  core::QueueTargets targets_;
  SearchProgress progress_;
  std::size_t step_count_ = 0;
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

void SearchQueue(const Context& api, const Request& request, SearchQuery query,
                 const Respond& respond, std::function<void(responses::SearchedTasks)> done) {
  const StatusOr<SearchProgress> progress = SearchProgress::FromToken(query.selection.page_token);
  if (!progress.ok()) return respond(ErrorResponse(progress.status()));
  std::make_shared<QueueSearch>(api, request, std::move(query), *progress, respond, std::move(done))
      ->Begin();
}

void SearchTasks(Context& api, const Request& request, const Respond& respond) {
  StatusOr<SearchQuery> query = ParseSearchRequest(request.body);
  if (!query.ok()) return respond(ErrorResponse(query.status()));
  SearchQueue(api, request, *std::move(query), respond,
              [respond](const responses::SearchedTasks& page) { respond(OkResponse(page)); });
}

}  // namespace sluice::admin::handlers

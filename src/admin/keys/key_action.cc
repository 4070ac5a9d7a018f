// SPDX-License-Identifier: Apache-2.0
//
// An action on a key changes its record, and then goes through the phases that it needs, one
// bounded step at a time. Every step can be repeated, so an interrupted action is simply run again.

#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "access/act_as.h"
#include "admin/audit.h"
#include "admin/erasure/results_note.h"
#include "admin/explain/key.h"
#include "admin/keys/key_action_request.h"
#include "admin/keys/key_handlers.h"
#include "base/counted.h"
#include "base/value_text.h"
#include "core/tasks/flows/queue_options.h"
#include "front/access/entry_guard.h"

namespace sluice::admin::handlers {
namespace {

constexpr std::size_t kRowsPerKeyStep = 256;
/// Keeps a call well below the time that a shard waits for another.
constexpr int kKeyStepsPerCall = 100;

/// Returns the phases that the request needs. An update examines tasks only if it changes their URL
/// or secret.
std::vector<KeyPhase> NeededPhases(const KeyActionRequest& request) {
  const bool is_needed = request.action == KeyAction::kErase ||
                         request.action == KeyAction::kRetry || request.patch.url ||
                         request.patch.sign;
  return is_needed ? PhasesOf(request.action) : std::vector<KeyPhase>();
}

/// An erasure also removes dead letters and settings, but its route checks only the permission to
/// delete tasks.
Status CheckErasurePermissions(const Context& api, const Request& http,
                               const KeyActionRequest& request) {
  if (request.action != KeyAction::kErase) return {};
  for (const std::string_view permission :
       {"sluice.deadLetters.delete", "cloudtasks.queues.update"}) {
    SLUICE_RETURN_IF_ERROR(Require(api, http, permission, request.name.queue.ToString(),
                                   "Erasing a key also removes its dead letters and settings."));
  }
  return {};
}

/// The same rule as for a URI override, in front::ServiceAccounts::CheckQueueChange.
Status CheckMayRedirect(const Context& api, const Request& http, const core::Queue& queue,
                        bool sets_url) {
  const access::CallerPtr caller = front::CallerFrom(http.caller);
  const std::string_view account = core::AccountOfToken(queue.config.targets.http().token);
  const std::string& project = queue.name.location.project;
  if (account.empty() && !sets_url) return {};
  if (caller != nullptr && access::MayRedirectTokens(caller->grants, project, account)) return {};
  return Deny(api, http, access::kActAs.name(),
              account.empty() ? access::AccountResource(project, access::kAllAccounts)
                              : access::AccountResource(access::kAnyProject, account),
              "A key's URL redirects the tokens of its tasks.");
}

/// What the operator might not expect after the first step.
std::vector<std::string> NotesOnUpdate(const KeyActionRequest& request,
                                       const core::KeyUpdate& update) {
  std::vector<std::string> notes;
  const core::HttpTarget& overrides = update.queue_targets.http();
  if (!request.patch.url.value_or("").empty()) {
    notes.emplace_back(
        "the URL applies to tasks with this Sluice-Key; their credentials, such as Authorization "
        "or X-Api-Key, "
        "are not sent to another origin");
    notes.emplace_back(
        "the URL stays in force, even for new tasks with another URL, until you change it or "
        "remove "
        "it with `sluice keys update --clear url`");
    if (overrides.uri != core::UriOverride{})
      notes.emplace_back("the queue's uri_override still replaces parts of this URL");
  }
  if (!request.patch.sign.value_or("").empty() &&
      core::FindHeader(overrides.headers, kSignHeader) != nullptr) {
    notes.emplace_back(
        "this secret has no effect while the queue has its own Sluice-Sign override");
  }
  if (update.key.settings.is_paused && !request.patch.is_paused)
    notes.emplace_back("the key is paused, and sends nothing until it is resumed");
  return notes;
}

/// A running call. Its callbacks keep it alive.
class RunningKeyAction : public std::enable_shared_from_this<RunningKeyAction> {
 public:
  RunningKeyAction(const Context& api, KeyActionRequest request, Respond respond)
      : api_(api),
        request_(std::move(request)),
        phases_(NeededPhases(request_)),
        progress_(request_.progress.value_or(KeyProgress{.began = api.parts.engine->now()})),
        respond_(std::move(respond)) {}

  void Begin() {
    if (request_.progress) return Step();
    Submit(engine::UpdateKey{request_.name, request_.patch}, &RunningKeyAction::OnUpdated);
  }

 private:
  [[nodiscard]] bool is_erasure() const { return request_.action == KeyAction::kErase; }

  /// Returns the position within the current phase, or `start` if the phase has just begun.
  template <typename Cursor>
  [[nodiscard]] Cursor CursorOr(Cursor start) const {
    return progress_.after ? std::get<Cursor>(*progress_.after) : start;
  }

  void OnUpdated(const core::KeyUpdate& update) {
    result_.notes = NotesOnUpdate(request_, update);
    if (update.is_known || is_erasure()) return BeginPhases(update);
    // A healthy key has no tasks or record either, so only the history tells it from a typo.
    const auto self = shared_from_this();
    SubmitOne<core::KeyPage>(
        api_, engine::ListKeys{request_.name.queue, {.key = request_.name.key, .count_max = 1}, 0},
        std::bind_front(&RunningKeyAction::Finish, self),
        [self, update](const core::KeyPage& page) {
          if (page.keys.empty() || !page.keys.front().health.last_success) self->NoteUnknownKey();
          self->BeginPhases(update);
        });
  }

  void NoteUnknownKey() {
    result_.notes.insert(result_.notes.begin(),
                         fmt::format("the key \"{}\" had no tasks, dead letters, settings or "
                                     "recorded deliveries, so it is idle or misspelt",
                                     request_.name.key));
  }

  void BeginPhases(const core::KeyUpdate& update) {
    if (is_erasure()) {
      result_.notes.emplace_back(
          "the erased bytes leave the disk in the background, within a day; a backup that begins "
          "before then may still contain them");
      if (auto note = NoteOnResults(request_.name.queue, update.queue_targets))
        result_.notes.push_back(*std::move(note));
    }
    // These two examine each such task, and count only those without a Sluice-Key.
    const bool examines_tasks = is_erasure() || request_.action == KeyAction::kRetry;
    result_.unattributed =
        examines_tasks ? update.unattributed_dead_letters : update.unattributed_tasks;
    if (request_.action == KeyAction::kRetry && !update.has_old_dead_letters) ++progress_.phase;
    if (phases_.empty() || update.ignores_keys || (!examines_tasks && update.key.task_count == 0))
      return OnEnd(update);
    Step();
  }

  void Step() {
    if (progress_.phase >= phases_.size() || ++steps_ > kKeyStepsPerCall) {
      if (progress_.phase < phases_.size()) result_.next_page_token = progress_.ToToken();
      return Submit(engine::UpdateKey{request_.name, {}}, &RunningKeyAction::OnEnd);
    }
    switch (const KeyPhase phase = phases_[progress_.phase]) {
      case KeyPhase::kTasks:
      case KeyPhase::kUnattributedTasks:
        return Submit(
            engine::ScanKey{request_.name, phase == KeyPhase::kUnattributedTasks,
                            CursorOr(core::ScheduleKey{absl::InfinitePast(), 0}), kRowsPerKeyStep},
            &RunningKeyAction::OnSchedule);
      case KeyPhase::kDeadLetters:
        return Submit(DeadLetterCommand(), &RunningKeyAction::OnDeadLetters);
      case KeyPhase::kEarlierCopies:
      case KeyPhase::kHistory:
        return Submit(
            engine::ReadHistory{{.queues = {request_.name.queue},
                                 .key = request_.name.key,
                                 .first = CursorOr(HistoryCursor{engine::kHistoryNumberMax}).next,
                                 .count_max = 4 * kRowsPerKeyStep,
                                 .erases = is_erasure(),
                                 .notes_copies = !is_erasure()}},
            &RunningKeyAction::OnHistory);
      case KeyPhase::kRecord:
        return Submit(engine::ForgetKey{request_.name}, &RunningKeyAction::OnForgotten);
    }
  }

  /// Continues the phase, or begins the next one if `after` is unset.
  void Continue(std::optional<KeyCursor> after) {
    progress_.after = after;
    if (!after) ++progress_.phase;
    Step();
  }

  void OnSchedule(const engine::SchedulePage& page) {
    core::KeyTaskChange change{.action = is_erasure() ? core::KeyTaskChange::Action::kErase
                                                      : core::KeyTaskChange::Action::kRetry,
                               .failed_by = progress_.began};
    const bool counts_all = phases_[progress_.phase] == KeyPhase::kUnattributedTasks;
    for (const core::ScheduleKey& entry : page.entries) {
      // The entries of an ordered key have no time.
      const bool is_due = entry.time > absl::UnixEpoch() && entry.time <= progress_.began;
      const bool is_new = progress_.sequence_end != 0 && entry.sequence >= progress_.sequence_end;
      if (is_erasure() || counts_all || !(is_due || is_new))
        change.sequences.push_back(entry.sequence);
    }
    next_ = page.is_complete ? std::nullopt : std::optional(page.entries.back());
    if (change.sequences.empty()) return Continue(next_);
    Submit(engine::ChangeKeyTasks{request_.name, std::move(change)}, &RunningKeyAction::OnTasks);
  }

  void OnTasks(const core::KeyTasksChanged& tasks) {
    (is_erasure() ? result_.erased_tasks : result_.made_due) += tasks.changed;
    result_.unattributed += tasks.unattributed;
    Continue(next_);
  }

  [[nodiscard]] engine::Command DeadLetterCommand() const {
    core::DeadLetterSelection selection{.count_max = kRowsPerKeyStep, .key = request_.name.key};
    if (progress_.after) selection.after = std::get<core::DeadLetterCursor>(*progress_.after);
    selection.keeps_names = is_erasure();
    if (is_erasure()) return engine::DeleteDeadLetters{request_.name.queue, std::move(selection)};
    selection.sequence_before = progress_.sequence_end;
    return engine::RedriveDeadLetters{request_.name.queue, std::move(selection)};
  }

  void OnDeadLetters(const core::DeadLetterStep& step) {
    if (progress_.sequence_end == 0) progress_.sequence_end = step.sequence_end;
    result_.erased_dead_letters += step.deleted.size();
    result_.redriven += step.sent.size();
    result_.name_taken += step.taken.size();
    result_.already_replayed += step.copied.size();
    Continue(step.next);
  }

  void OnHistory(const engine::HistoryPage& page) {
    if (is_erasure()) result_.erased_history += page.rows.size();
    if (page.next == 0) return Continue(std::nullopt);
    Continue(HistoryCursor{page.next});
  }

  void OnForgotten(const std::monostate& /*nothing*/) {
    OnEnd({.key = {.key = request_.name.key}});
  }

  void OnEnd(const core::KeyUpdate& update) {
    const Time now = api_.parts.engine->now();
    result_.now = TimeText(now);
    result_.key = KeyResponse(update.key, request_.name.queue.ToString(), now);
    Finish(OkResponse(result_));
  }

  void Finish(Response response) const {
    respond_(is_erasure() ? WithWorkCount(WorkChange::kRemoved,
                                          result_.erased_tasks + result_.erased_dead_letters,
                                          std::move(response))
                          : WithWorkCount(WorkChange::kQueued, result_.made_due + result_.redriven,
                                          std::move(response)));
  }

  template <typename T>
  void Submit(engine::Command command, void (RunningKeyAction::*next)(const T&)) {
    SubmitOne<T>(api_, std::move(command),
                 std::bind_front(&RunningKeyAction::Finish, shared_from_this()),
                 std::bind_front(next, shared_from_this()));
  }

  const Context& api_;
  const KeyActionRequest request_;
  const std::vector<KeyPhase> phases_;
  KeyProgress progress_;
  const Respond respond_;
  std::optional<core::ScheduleKey> next_;  // after the page whose tasks are being changed
  int steps_ = 0;
  responses::KeyChanged result_;
};

}  // namespace

void ActOnKey(Context& api, const Request& request, const Respond& respond) {
  const StatusOr<KeyActionRequest> parsed = KeyActionRequest::Parse(
      request.path.substr(request.path.rfind(':') + 1), request.body, api.parts.outbound_policy);
  const Status status =
      parsed.ok() ? CheckErasurePermissions(api, request, *parsed) : parsed.status();
  if (!status.ok()) return respond(ErrorResponse(status));
  const auto action = std::make_shared<RunningKeyAction>(api, *parsed, respond);
  if (!parsed->patch.url || !api.parts.requires_act_as) return action->Begin();
  SubmitOne<core::Queue>(api, engine::GetQueue{parsed->name.queue}, respond,
                         [&api, action, respond, request,
                          sets_url = !parsed->patch.url->empty()](const core::Queue& queue) {
                           const Status allowed = CheckMayRedirect(api, request, queue, sets_url);
                           if (!allowed.ok()) return respond(ErrorResponse(allowed));
                           action->Begin();
                         });
}

}  // namespace sluice::admin::handlers

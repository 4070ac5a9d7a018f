// SPDX-License-Identifier: Apache-2.0
//
// An action on a key changes its record, and then goes through the phases that it needs, one
// bounded step at a time. Every step can be repeated, so an interrupted action is simply run again.

#include <optional>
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

bool IsErasure(const KeyActionRequest& request) { return request.action == KeyAction::kErase; }

/// Where a phase continues. It is unset once the phase is complete.
using NextCursor = std::optional<KeyCursor>;

/// Returns the position within the current phase, or `start` if the phase has just begun.
template <typename Cursor>
Cursor CursorOr(const KeyProgress& progress, Cursor start) {
  return progress.after ? std::get<Cursor>(*progress.after) : start;
}

/// Changes the key's record, and adds the notes on that to `result`.
AsyncOr<core::KeyUpdate> UpdateKeyRecord(Steps& steps, const KeyActionRequest& request,
                                         responses::KeyChanged& result) {
  const auto& [queue, key] = request.name;
  SLUICE_CO_ASSIGN_OR_RETURN(
      core::KeyUpdate update,
      co_await steps.Run<core::KeyUpdate>(engine::UpdateKey{request.name, request.patch}));
  result.notes = NotesOnUpdate(request, update);
  if (IsErasure(request)) {
    result.notes.emplace_back(
        "the erased bytes leave the disk in the background, within a day; a backup that begins "
        "before then may still contain them");
    if (auto note = NoteOnResults(queue, update.queue_targets))
      result.notes.push_back(*std::move(note));
  } else if (!update.is_known) {
    // A healthy key has no tasks or record either, so only the history tells it from a typo.
    const engine::ListKeys list{queue, {.key = key, .count_max = 1}, 0};
    SLUICE_CO_ASSIGN_OR_RETURN(const auto page, co_await steps.Run<core::KeyPage>(list));
    if (page.keys.empty() || !page.keys.front().health.last_success) {
      result.notes.insert(result.notes.begin(),
                          fmt::format("the key \"{}\" had no tasks, dead letters, settings or "
                                      "recorded deliveries, so it is idle or misspelt",
                                      key));
    }
  }
  co_return update;
}

AsyncOr<NextCursor> StepOverTasks(Steps& steps, const KeyActionRequest& request,
                                  const KeyProgress& progress, bool are_unattributed,
                                  responses::KeyChanged& result) {
  const engine::ScanKey scan{request.name, are_unattributed,
                             CursorOr(progress, core::ScheduleKey{absl::InfinitePast(), 0}),
                             kRowsPerKeyStep};
  SLUICE_CO_ASSIGN_OR_RETURN(const auto page, co_await steps.Run<engine::SchedulePage>(scan));
  using Action = core::KeyTaskChange::Action;
  core::KeyTaskChange change{.action = IsErasure(request) ? Action::kErase : Action::kRetry,
                             .failed_by = progress.began};
  for (const core::ScheduleKey& entry : page.entries) {
    // The entries of an ordered key have no time.
    const bool is_due = entry.time > absl::UnixEpoch() && entry.time <= progress.began;
    const bool is_new = progress.sequence_end != 0 && entry.sequence >= progress.sequence_end;
    if (IsErasure(request) || are_unattributed || !(is_due || is_new))
      change.sequences.push_back(entry.sequence);
  }
  if (!change.sequences.empty()) {
    SLUICE_CO_ASSIGN_OR_RETURN(const auto tasks,
                               co_await steps.Run<core::KeyTasksChanged>(
                                   engine::ChangeKeyTasks{request.name, std::move(change)}));
    (IsErasure(request) ? result.erased_tasks : result.made_due) += tasks.changed;
    result.unattributed += tasks.unattributed;
  }
  co_return page.is_complete ? NextCursor() : page.entries.back();
}

engine::Command DeadLetterCommand(const KeyActionRequest& request, const KeyProgress& progress) {
  core::DeadLetterSelection selection{.count_max = kRowsPerKeyStep, .key = request.name.key};
  if (progress.after) selection.after = std::get<core::DeadLetterCursor>(*progress.after);
  selection.keeps_names = IsErasure(request);
  if (IsErasure(request))
    return engine::DeleteDeadLetters{request.name.queue, std::move(selection)};
  selection.sequence_before = progress.sequence_end;
  return engine::RedriveDeadLetters{request.name.queue, std::move(selection)};
}

AsyncOr<NextCursor> StepOverDeadLetters(Steps& steps, const KeyActionRequest& request,
                                        KeyProgress& progress, responses::KeyChanged& result) {
  SLUICE_CO_ASSIGN_OR_RETURN(const auto step, co_await steps.Run<core::DeadLetterStep>(
                                                  DeadLetterCommand(request, progress)));
  if (progress.sequence_end == 0) progress.sequence_end = step.sequence_end;
  result.erased_dead_letters += step.deleted.size();
  result.redriven += step.sent.size();
  result.name_taken += step.taken.size();
  result.already_replayed += step.copied.size();
  co_return NextCursor(step.next);
}

AsyncOr<NextCursor> StepOverHistory(Steps& steps, const KeyActionRequest& request,
                                    const KeyProgress& progress, responses::KeyChanged& result) {
  const engine::ReadHistory read{
      {.queues = {request.name.queue},
       .key = request.name.key,
       .first = CursorOr(progress, HistoryCursor{engine::kHistoryNumberMax}).next,
       .count_max = 4 * kRowsPerKeyStep,
       .erases = IsErasure(request),
       .notes_copies = !IsErasure(request)}};
  SLUICE_CO_ASSIGN_OR_RETURN(const auto page, co_await steps.Run<engine::HistoryPage>(read));
  if (IsErasure(request)) result.erased_history += page.rows.size();
  co_return page.next == 0 ? NextCursor() : HistoryCursor{page.next};
}

/// Returns the state of the key afterwards. It adds to `result` as it goes, so that an error can
/// still report how much work has changed.
AsyncOr<core::KeyStatus> RunKeyAction(Steps& steps, const KeyActionRequest& request,
                                      responses::KeyChanged& result) {
  const std::vector<KeyPhase> phases = NeededPhases(request);
  KeyProgress progress = request.progress.value_or(KeyProgress{.began = steps.now()});
  if (!request.progress) {
    SLUICE_CO_ASSIGN_OR_RETURN(const auto update, co_await UpdateKeyRecord(steps, request, result));
    // These two examine each such task, and count only those without a Sluice-Key.
    const bool examines_tasks = IsErasure(request) || request.action == KeyAction::kRetry;
    result.unattributed =
        examines_tasks ? update.unattributed_dead_letters : update.unattributed_tasks;
    if (request.action == KeyAction::kRetry && !update.has_old_dead_letters) ++progress.phase;
    if (phases.empty() || update.ignores_keys || (!examines_tasks && update.key.task_count == 0))
      co_return update.key;
  }

  for (int count = 0; count < kKeyStepsPerCall && progress.phase < phases.size(); ++count) {
    StatusOr<NextCursor> next;
    switch (const KeyPhase phase = phases[progress.phase]) {
      case KeyPhase::kTasks:
      case KeyPhase::kUnattributedTasks:
        next = co_await StepOverTasks(steps, request, progress,
                                      phase == KeyPhase::kUnattributedTasks, result);
        break;
      case KeyPhase::kDeadLetters:
        next = co_await StepOverDeadLetters(steps, request, progress, result);
        break;
      case KeyPhase::kEarlierCopies:
      case KeyPhase::kHistory:
        next = co_await StepOverHistory(steps, request, progress, result);
        break;
      case KeyPhase::kRecord:
        SLUICE_CO_RETURN_IF_ERROR(
            (co_await steps.Run<std::monostate>(engine::ForgetKey{request.name})).status());
        co_return core::KeyStatus{.key = request.name.key};
    }
    SLUICE_CO_ASSIGN_OR_RETURN(progress.after, std::move(next));
    if (!progress.after) ++progress.phase;
  }

  if (progress.phase < phases.size()) result.next_page_token = progress.ToToken();
  SLUICE_CO_ASSIGN_OR_RETURN(
      const auto latest, co_await steps.Run<core::KeyUpdate>(engine::UpdateKey{request.name, {}}));
  co_return latest.key;
}

}  // namespace

AsyncResponse ActOnKey(Context& api, const Request& request, Steps& steps) {
  SLUICE_CO_ASSIGN_OR_RETURN(
      const auto parsed, KeyActionRequest::Parse(request.path.substr(request.path.rfind(':') + 1),
                                                 request.body, api.parts.outbound_policy));
  SLUICE_CO_RETURN_IF_ERROR(CheckErasurePermissions(api, request, parsed));
  if (parsed.patch.url && api.parts.requires_act_as) {
    SLUICE_CO_ASSIGN_OR_RETURN(
        const auto queue, co_await steps.Run<core::Queue>(engine::GetQueue{parsed.name.queue}));
    SLUICE_CO_RETURN_IF_ERROR(CheckMayRedirect(api, request, queue, !parsed.patch.url->empty()));
  }
  responses::KeyChanged result;
  const StatusOr<core::KeyStatus> key = co_await RunKeyAction(steps, parsed, result);
  if (key.ok()) {
    const Time now = steps.now();
    result.now = TimeText(now);
    result.key = KeyResponse(*key, parsed.name.queue.ToString(), now);
  }
  Response response = key.ok() ? OkResponse(result) : ErrorResponse(key.status());
  if (IsErasure(parsed)) {
    co_return WithWorkCount(WorkChange::kRemoved, result.erased_tasks + result.erased_dead_letters,
                            std::move(response));
  }
  co_return WithWorkCount(WorkChange::kQueued, result.made_due + result.redriven,
                          std::move(response));
}

}  // namespace sluice::admin::handlers

// SPDX-License-Identifier: Apache-2.0

// `sluice tasks bulk replay|redrive|expedite|delete`: selects tasks, shows their number, and then
// applies the action to exactly these tasks, batch by batch.

#include <atomic>

#include "base/counted.h"
#include "cli/common/confirmation.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/commands.h"
#include "cli/remote/selection_flags.h"
#include "responses/tasks.h"

namespace sluice::cli {

namespace {

struct BulkAction {
  const char* name;
  const char* help;
  const char* noun;
  const char* event;  // to which the time range refers
  const char* participle;
  const char* why_skipped;
};

constexpr BulkAction kBulkReplay{
    "replay",        "Send finished tasks again. The queue needs --history full.",
    "finished task", "ended",
    "replayed",      "already replayed with this --replay-id; another id sends them again"};
constexpr BulkAction kBulkRedrive{
    "redrive",     "Return dead letters to their queue as new tasks.",
    "dead letter", "ended",
    "redriven",    "gone in the meantime, already replayed, or their task name is in use"};
constexpr BulkAction kBulkExpedite{
    "expedite",     "Make waiting tasks due now. Rate limits still apply.",
    "delayed task", "were created",
    "made due",     "ended in the meantime"};
constexpr BulkAction kBulkDelete{"delete",  "Delete waiting tasks.", "waiting task", "were created",
                                 "deleted", "ended in the meantime"};

constexpr auto kBulkProgressInterval = std::chrono::seconds(5);

class BulkCommands {
 public:
  void AddTo(Registry& tasks);

 private:
  struct Batches {
    std::vector<std::vector<std::string>> ids;
    std::uint64_t count = 0;
    std::uint64_t skipped = 0;       // of these, as far as the server can tell in advance
    std::uint64_t dead_letters = 0;  // that a replay has left out
  };

  CommandResult Run() const;
  StatusOr<Batches> Select(const requests::ListHistory& selection) const;
  /// `total` has what was done, also after an error.
  Status Apply(const std::string& queue, const Batches& batches,
               responses::TasksChanged* total) const;
  StatusOr<responses::TasksChanged> ApplyBatch(const std::string& queue,
                                               const std::vector<std::string>& ids) const;
  void Report(std::uint64_t selected, const responses::TasksChanged& total) const;

  const BulkAction* action_ = nullptr;
  SelectionFlags selection_;
  std::string server_;
  /// The default is constant, so that repeating an interrupted command duplicates nothing.
  std::string replay_id_ = "1";
  bool is_all_ = false;
  bool is_confirmed_ = false;
  bool is_dry_run_ = false;
  bool is_json_ = false;
};

void BulkCommands::AddTo(Registry& tasks) {
  Registry& bulk =
      tasks.AddGroup("bulk", "Replay, redrive, expedite or delete tasks by key and time range.");
  for (const BulkAction* action : {&kBulkReplay, &kBulkRedrive, &kBulkExpedite, &kBulkDelete}) {
    CLI::App* const command = bulk.Add(action->name, action->help, [this, action] {
      action_ = action;
      return Run();
    });
    OnlyReportsItsWork(command);
    selection_.AddTo(command, action->event);
    if (action == &kBulkReplay) {
      selection_.AddOutcomeTo(
          command, "Replay completed (the default), exhausted, expired or deleted tasks");
      command
          ->add_option("--replay-id", replay_id_,
                       "Names this replay. Repeating the command with the same ID creates no "
                       "duplicates; use a new ID to replay tasks again")
          ->capture_default_str();
    }
    command->add_flag("--all", is_all_, "Select all tasks, whatever their key or time")
        ->excludes("--key", "--from", "--before");
    command->add_flag("--dry-run", is_dry_run_, "Only count the tasks");
    command->add_flag("--yes", is_confirmed_, "Do not ask for confirmation");
    AddJsonFlag(command, &is_json_);
    AddServerOption(command, &server_);
  }
}

CommandResult BulkCommands::Run() const {
  SLUICE_ASSIGN_OR_RETURN(const requests::ListHistory selection, selection_.Request());
  if (!selection.key && !selection.outcome && !selection.from && !selection.before && !is_all_)
    return InvalidArgument("select tasks with --key, --from or --before, or with --all");
  SLUICE_ASSIGN_OR_RETURN(const Batches batches, Select(selection));
  if (!is_json_) PrintLine("{} selected", Counted(batches.count, action_->noun));
  if (!is_json_ && batches.skipped > 0 && (is_dry_run_ || !is_confirmed_))
    PrintLine("{} of them will be skipped: {}", batches.skipped, action_->why_skipped);
  FlushOutput();
  responses::TasksChanged total{.skipped = is_dry_run_ ? batches.skipped : 0};
  Status status;
  if (!is_dry_run_ && batches.count > 0) {
    if (!is_confirmed_)
      SLUICE_RETURN_IF_ERROR(AskToConfirm(fmt::format("{} them", action_->name), !is_json_));
    status = Apply(selection.queue, batches, &total);
  }
  Report(batches.count, total);
  if (absl::IsPermissionDenied(status) || absl::IsUnauthenticated(status)) return status;
  if (!status.ok())
    return WithMessage(status,
                       fmt::format("{}; run the command again to continue", Message(status)));
  if (is_dry_run_) return ExitCode::kOk;
  const bool is_incomplete = total.missing > 0 || batches.dead_letters > 0 ||
                             (action_ == &kBulkRedrive && total.skipped > 0);
  return is_incomplete ? ExitCode::kFailure : ExitCode::kOk;
}

StatusOr<BulkCommands::Batches> BulkCommands::Select(const requests::ListHistory& selection) const {
  requests::SelectTasks request{.queue = selection.queue,
                                .action = action_->name,
                                .key = selection.key,
                                .outcome = selection.outcome,
                                .from = selection.from,
                                .before = selection.before};
  if (action_ == &kBulkReplay) request.replay_id = replay_id_;
  Batches batches;
  std::atomic<std::uint64_t> shown = 0;
  const StatusLine progress(
      {.text = [&shown] { return fmt::format("counting: {}", shown.load()); }});
  std::uint64_t without_request = 0;
  std::uint64_t earlier_replays = 0;
  std::uint64_t failed = 0;
  std::uint64_t never_attempted = 0;
  std::uint64_t redriven = 0;
  std::optional<std::string> kept_since;
  for (bool has_more = true; has_more;) {
    SLUICE_ASSIGN_OR_RETURN(auto page,
                            PostAdmin<responses::SelectedTasks>(server_, "tasks:select", request));
    shown = batches.count += page.ids.size();
    if (!page.ids.empty()) batches.ids.push_back(std::move(page.ids));
    without_request += page.without_request;
    earlier_replays += page.earlier_replays;
    failed += page.failed.value_or(0);
    never_attempted += page.never_attempted.value_or(0);
    redriven += page.redriven.value_or(0);
    batches.dead_letters += page.dead_letters_left_out.value_or(0);
    batches.skipped += page.will_be_skipped.value_or(0);
    kept_since = page.kept_since;
    has_more = page.next_page_token.has_value();
    request.page_token = page.next_page_token;
  }
  if (action_ == &kBulkReplay) std::ranges::reverse(batches.ids);  // the history is newest first
  if (earlier_replays > 0)
    PrintError("leaving out {} that a replay created", Counted(earlier_replays, "task"));
  if (failed > 0) {
    PrintError(
        "leaving out {} that ended as exhausted or expired; `sluice keys retry` or a redrive "
        "sends those that are still dead letters",
        Counted(failed, "task"));
  }
  if (redriven > 0) {
    PrintError("leaving out {} after which the task was redriven or created again",
               Counted(redriven, "failure"));
  }
  if (batches.dead_letters > 0) {
    PrintError("leaving out {}, which only a redrive sends; use `sluice tasks bulk redrive`{}",
               Counted(batches.dead_letters, "dead letter"),
               replay_id_ == "1" ? ""
                                 : ", but not for the copies that earlier replays have made, "
                                   "because this replay sends their tasks");
  }
  if (kept_since)
    PrintError("leaving out what ended before {}, where the history begins", *kept_since);
  if (never_attempted > 0) {
    PrintError("this includes {} scheduled for later; `sluice keys retry` sends only failed ones",
               Counted(never_attempted, "task"));
  }
  if (without_request == 0) return batches;
  Status problem = FailedPrecondition(
      "{} cannot be replayed, because the history lacks the request: either the queue did not have "
      "`--history full` (history=full) at the time, or the history ran out of space. Set this "
      "option with `sluice queues update`",
      Counted(without_request, "task"));
  if (batches.count == 0) return problem;
  PrintError("{}", Message(problem));
  return batches;
}

Status BulkCommands::Apply(const std::string& queue, const Batches& batches,
                           responses::TasksChanged* total) const {
  std::atomic<std::uint64_t> done = 0;
  const auto text = [&] { return fmt::format("{} of {} done", done.load(), batches.count); };
  const StatusLine progress({.text = text});
  auto next_line = std::chrono::steady_clock::now() + kBulkProgressInterval;
  for (const std::vector<std::string>& ids : batches.ids) {
    SLUICE_ASSIGN_OR_RETURN(const auto result, ApplyBatch(queue, ids));
    total->changed += result.changed;
    total->skipped += result.skipped;
    total->missing += result.missing;
    done += ids.size();
    if (progress.is_live() || std::chrono::steady_clock::now() < next_line) continue;
    next_line += kBulkProgressInterval;
    PrintError("{}", text());
  }
  return {};
}

StatusOr<responses::TasksChanged> BulkCommands::ApplyBatch(
    const std::string& queue, const std::vector<std::string>& ids) const {
  if (action_ == &kBulkReplay) {
    const requests::ReplayTasks request{.queue = queue, .ids = ids, .replay_id = replay_id_};
    return PostAdmin<responses::TasksChanged>(server_, "tasks:replay", request,
                                              /*has_timeout=*/false);
  }
  if (action_ != &kBulkRedrive) {
    const requests::ChangeTasks request{.queue = queue, .ids = ids};
    return PostAdmin<responses::TasksChanged>(server_, fmt::format("tasks:{}", action_->name),
                                              request, /*has_timeout=*/false);
  }
  const requests::ChangeDeadLetters request{.queue = queue, .ids = ids};
  SLUICE_ASSIGN_OR_RETURN(
      const auto result, PostAdmin<responses::DeadLettersRedriven>(server_, "dead-letters:redrive",
                                                                   request, /*has_timeout=*/false));
  return responses::TasksChanged{.changed = result.redriven,
                                 .skipped = ids.size() - result.redriven};
}

void BulkCommands::Report(std::uint64_t selected, const responses::TasksChanged& total) const {
  if (is_json_) {
    nlohmann::json result = responses::ToJson(total);
    result["selected"] = selected;
    return PrintJson(result);
  }
  if (is_dry_run_ || selected == 0) return;
  PrintLine("{} {}", total.changed, action_->participle);
  if (total.skipped > 0) PrintLine("{} skipped: {}", total.skipped, action_->why_skipped);
  if (total.missing > 0) PrintLine("{} not replayed: no longer in the history", total.missing);
  FlushOutput();
}

}  // namespace

void AddBulkCommands(Registry& tasks) { tasks.Make<BulkCommands>()->AddTo(tasks); }

}  // namespace sluice::cli

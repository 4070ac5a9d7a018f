// SPDX-License-Identifier: Apache-2.0

// `sluice tasks dead-letters`: lists, groups, shows, redrives and deletes tasks whose retries are
// exhausted, through the admin API of a running server.

#include "cli/remote/dead_letters.h"

#include <CLI/CLI.hpp>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/counted.h"
#include "base/dropped_dead_letters.h"
#include "base/names.h"
#include "base/text.h"
#include "cli/common/display.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "cli/common/short_names.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/commands.h"
#include "cli/remote/dead_letter_choice.h"
#include "cli/remote/failure_text.h"
#include "cli/remote/letter_edit_flags.h"

namespace sluice::cli {
namespace {

using responses::DeadLetterPage;

constexpr PagedMethod<requests::ListDeadLetters, DeadLetterPage, responses::DeadLetter>
    kListLetters{"dead-letters:list",
                 &DeadLetterPage::dead_letters,
                 kPageMax,
                 &DeadLetterPage::next_page_token,
                 &requests::ListDeadLetters::page_token,
                 /*has_timeout=*/false};
constexpr std::string_view kLetterRow = "{:<12} {:<28} {:>8} {:<11} {}";
constexpr std::string_view kCauseRow = "{:<12} {:>8}  {:<28} {}";

void PrintLetterRow(const responses::DeadLetter& letter) {
  PrintLine(kLetterRow, letter.id, letter.end_time, letter.dispatch_count,
            LastStatusText(letter.attempts), letter.name);
}

void PrintCauseRow(const responses::DeadLetterGroup& group) {
  PrintLine(kCauseRow, group.cause, group.count, group.last_end_time, group.text);
}

void PrintLetter(const responses::DeadLetter& letter) {
  PrintLine("{}", letter.name);
  PrintLine("  id {}, created {}, ended {}", letter.id, letter.create_time, letter.end_time);
  PrintLine("  a dead letter of group {}", letter.cause);
  PrintLine("  request as created, without the settings of its key and queue:");
  PrintLine("  {} {}", letter.method, letter.url);
  for (const auto& [name, value] : responses::OrEmpty(letter.headers)) {
    PrintLine("  {}: {}", name, value);
  }
  const std::string body = letter.body.value_or("");
  if (!body.empty()) PrintLine("  body: {}", DataText(body));
  PrintLine("  {}", Counted(letter.dispatch_count, "attempt"));
  const auto& attempts = letter.attempts;
  for (const std::string& line : FailureLines(attempts, attempts.size(), letter.url))
    PrintLine("  {}", line);
  const std::string detail = ErrorDetail(letter.last_message);
  if (!detail.empty()) PrintLine("  last error: {}", detail);
}

void WarnOfDroppedLetters(std::optional<std::uint64_t> count) {
  if (!count) return;
  FlushOutput();
  PrintError("warning: {}", DescribeDroppedDeadLetters(*count));
}

/// The server names only the first thousand.
void PrintChangedLetters(const std::vector<std::string>& tasks, std::uint64_t count,
                         const char* done) {
  for (const std::string& task : tasks) PrintLine("{}: {}", task, done);
  if (count > tasks.size()) PrintLine("and {} more", count - tasks.size());
  PrintLine("{} {}", count, done);
}

struct LetterChanges {
  std::uint64_t count = 0;
  std::vector<std::string> not_found;
  std::vector<std::string> name_taken = {};
  std::vector<std::string> already_replayed = {};
};

// These calls have no timeout, because a hundred thousand dead letters take seconds.
StatusOr<LetterChanges> RedriveLetters(const std::string& server,
                                       const requests::ChangeDeadLetters& request, bool is_json) {
  SLUICE_ASSIGN_OR_RETURN(const auto response,
                          PostAdmin<responses::DeadLettersRedriven>(
                              server, "dead-letters:redrive", request, /*has_timeout=*/false));
  std::vector<std::string> names;
  names.reserve(response.tasks.size());
  for (const responses::RedrivenTask& task : response.tasks) names.push_back(task.name);
  if (is_json) {
    PrintJson(response);
  } else {
    PrintChangedLetters(names, response.redriven, "redriven");
  }
  return LetterChanges{response.redriven, responses::OrEmpty(response.not_found),
                       response.name_taken, responses::OrEmpty(response.already_replayed)};
}

StatusOr<LetterChanges> DeleteLetters(const std::string& server,
                                      const requests::ChangeDeadLetters& request, bool is_json) {
  SLUICE_ASSIGN_OR_RETURN(const auto response,
                          PostAdmin<responses::DeadLettersDeleted>(server, "dead-letters:delete",
                                                                   request, /*has_timeout=*/false));
  if (is_json) {
    PrintJson(response);
  } else {
    PrintChangedLetters(response.deleted_tasks, response.deleted, "deleted");
  }
  return LetterChanges{response.deleted, responses::OrEmpty(response.not_found)};
}

}  // namespace

Status ShowDeadLetter(const std::string& server, const std::string& queue, const std::string& id,
                      bool is_json) {
  const requests::ListDeadLetters request{.queue = queue, .ids = std::vector{id}, .view = "FULL"};
  SLUICE_ASSIGN_OR_RETURN(const responses::DeadLetterPage response,
                          PostAdmin<DeadLetterPage>(server, kListLetters.method, request));
  const auto& letters = response.dead_letters;
  if (letters.empty()) return NotFound("queue {} has no dead letter {}", queue, id);
  if (is_json) {
    PrintJson(letters[0]);
  } else {
    PrintLetter(letters[0]);
  }
  return absl::OkStatus();
}

namespace {

class DeadLetterCommands {
 public:
  void AddTo(Registry& tasks);

 private:
  struct Selection {
    LetterNames names;
    std::string search;
    std::string key;
    std::string group;
    std::string ended_from;
    std::string ended_before;
    std::optional<int> last_status;
    bool is_all = false;
  };

  template <typename Request>
  using Step = CommandResult (DeadLetterCommands::*)(const Request& request) const;

  void AddNames(CLI::App* command);
  void AddFilters(CLI::App* command);

  CommandResult List() const {
    return ForSelection(&DeadLetterCommands::ListSelected, /*needs_selection=*/false);
  }
  CommandResult Groups() const;
  CommandResult Show() const;
  CommandResult Redrive() const {
    return ForSelection(&DeadLetterCommands::RedriveSelected, /*needs_selection=*/true);
  }
  CommandResult Delete() const {
    return ForSelection(&DeadLetterCommands::DeleteSelected, /*needs_selection=*/true);
  }

  [[nodiscard]] std::string Queue() const { return names_.Queue(queue_); }
  [[nodiscard]] int FilterCount() const;
  /// Returns a request with the queue and the filters.
  template <typename Request>
  [[nodiscard]] StatusOr<Request> FilterRequest(bool needs_selection) const;
  [[nodiscard]] StatusOr<LetterChoice> Choose(bool is_for_show) const;
  void PrintMissingTasks(const LetterChoice& choice) const;
  /// Runs `step` with a request for the dead letters that the user has selected.
  template <typename Request>
  CommandResult ForSelection(Step<Request> step, bool needs_selection) const;
  CommandResult ListSelected(const requests::ListDeadLetters& request) const;

  CommandResult RedriveSelected(const requests::ChangeDeadLetters& request) const;
  CommandResult DeleteSelected(const requests::ChangeDeadLetters& request) const;
  CommandResult ReportChanges(const LetterChanges& changes) const;

  std::string server_;
  ShortNames names_;
  std::string queue_;
  std::uint64_t limit_ = kUnlimited;
  bool is_json_ = false;
  bool is_full_ = false;
  Selection selection_;
  LetterEditFlags edit_;
};

void DeadLetterCommands::AddNames(CLI::App* command) {
  LetterNames& names = selection_.names;
  command->add_option("LETTER", names.words, "ID of a dead letter, or the name of its task");
  command->add_option("--id", names.ids, "ID of a dead letter, as printed by list")
      ->type_name("ID");
  command
      ->add_option("--task", names.tasks,
                   "Name of the dead letter's task; with --id, both must match")
      ->type_name("TASK");
}

void DeadLetterCommands::AddFilters(CLI::App* command) {
  AddSearchOption(command, &selection_.search,
                  "Only tasks with this text in their name, URL, body, error or responses");
  AddKeyFilter(command, &selection_.key);
  command
      ->add_option("--group", selection_.group,
                   "Only dead letters in this group; `dead-letters groups` lists the groups")
      ->type_name("GROUP")
      ->check(&CheckNotEmpty);
  command
      ->add_option("--ended-from", selection_.ended_from,
                   "Only tasks that ended at or after this time, or this duration before now")
      ->type_name("TIME");
  command
      ->add_option("--ended-before", selection_.ended_before,
                   "Only tasks that ended before this time")
      ->type_name("TIME");
  command->add_option("--last-status", selection_.last_status,
                      "Only tasks whose last attempt got this HTTP status; use 0 for no response");
}

void DeadLetterCommands::AddTo(Registry& tasks) {
  Registry& letters = tasks.AddGroup(
      "dead-letters", "Inspect, resend or delete tasks that have failed permanently.");
  const auto add = [&](const char* name, const char* help,
                       CommandResult (DeadLetterCommands::*run)() const) {
    CLI::App* const command = letters.Add(name, help, this, run);
    command->add_option("QUEUE", queue_, "The queue's ID or full name")->required();
    return command;
  };
  CLI::App* const list = add("list", "List dead letters, oldest first.", &DeadLetterCommands::List);
  AddNames(list);
  list->add_flag("--full", is_full_, "Include the request and the attempts of each task");
  CLI::App* const groups =
      add("groups", "Count dead letters by cause, largest first.", &DeadLetterCommands::Groups);
  for (CLI::App* command : {list, groups}) {
    AddFilters(command);
    AddLimitOption(command, &limit_);
  }
  CLI::App* const show = add(
      "show", "Show one dead letter with its request and attempts; `list --full` shows several.",
      &DeadLetterCommands::Show);
  AddNames(show);
  for (const char* name : {"LETTER", "--id", "--task"}) show->get_option(name)->expected(1);
  CLI::App* const redrive =
      add("redrive", "Return dead letters to their queue, or one with an edited request.",
          &DeadLetterCommands::Redrive);
  CLI::App* const removal =
      add("delete", "Delete dead letters and free their task names. This cannot be undone.",
          &DeadLetterCommands::Delete);
  for (CLI::App* command : {redrive, removal}) {
    OnlyReportsItsWork(command);
    AddNames(command);
    AddFilters(command);
    // A listing ignores these if they are empty. Here, an unset variable would select too much.
    for (const char* filter : {"--ended-from", "--ended-before", "--last-status"}) {
      command->get_option(filter)->check(&CheckNotEmpty);
    }
    command->add_flag("--all", selection_.is_all, "All dead letters of the queue");
  }
  edit_.AddTo(redrive);
  for (CLI::App* command : letters.commands()) {
    AddJsonFlag(command, &is_json_);
    names_.AddLocationOptions(command);
    AddServerOption(command, &server_);
  }
}

int DeadLetterCommands::FilterCount() const {
  return int{!selection_.search.empty()} + int{!selection_.group.empty()} +
         int{selection_.last_status.has_value()} + int{!selection_.ended_from.empty()} +
         int{!selection_.ended_before.empty()} + int{!selection_.key.empty()};
}

template <typename Request>
StatusOr<Request> DeadLetterCommands::FilterRequest(bool needs_selection) const {
  SLUICE_RETURN_IF_ERROR(QueueName::Parse(Queue()).status());
  Request request{.queue = Queue()};
  if (!selection_.search.empty()) request.filter = selection_.search;
  if (!selection_.key.empty()) request.key = selection_.key;
  if (!selection_.group.empty()) request.cause = selection_.group;
  if (selection_.last_status) request.last_status = *selection_.last_status;
  if (!selection_.ended_from.empty()) {
    SLUICE_ASSIGN_OR_RETURN(request.ended_from, ParseMoment("ended-from", selection_.ended_from));
  }
  if (!selection_.ended_before.empty()) {
    SLUICE_ASSIGN_OR_RETURN(request.ended_before,
                            ParseMoment("ended-before", selection_.ended_before));
  }
  const int ways = int{FilterCount() > 0} + int{!selection_.names.empty()} + int{selection_.is_all};
  if (ways > 1 || (ways == 0 && needs_selection)) {
    return InvalidArgument(
        "select dead letters in one way: by ID or task name, by filters such as --group and "
        "--search, or with --all");
  }
  return request;
}

StatusOr<LetterChoice> DeadLetterCommands::Choose(bool is_for_show) const {
  SLUICE_ASSIGN_OR_RETURN(LetterNames names, NormalizeLetterNames(selection_.names, Queue()));
  const bool is_pair = names.ids.size() == 1 && names.tasks.size() == 1 && names.words.empty();
  if (is_for_show && !is_pair && names.ids.size() + names.tasks.size() + names.words.size() != 1) {
    return InvalidArgument(
        "name one dead letter, by its ID or the name of its task; `list --full` shows several");
  }
  std::set<std::string> tasks;
  for (const auto* list : {&names.ids, &names.tasks, &names.words}) {
    tasks.insert(list->begin(), list->end());
  }
  std::vector<NamedLetter> named;
  std::uint64_t left = kUnlimited;
  const requests::ListDeadLetters request{.queue = Queue(),
                                          .tasks = std::vector(tasks.begin(), tasks.end())};
  SLUICE_RETURN_IF_ERROR(
      ListAdmin(server_, kListLetters, request, &left, [&](const responses::DeadLetter& letter) {
        const std::string& name = letter.name;
        named.push_back({letter.id, name.substr(name.rfind('/') + 1)});
      }));
  StatusOr<LetterChoice> choice = ChooseLetters(names, named);
  if (choice.ok() || !is_for_show || names.words.empty()) return choice;
  // Showing changes nothing, so a number that is not an ID can only mean the task.
  const requests::ListDeadLetters by_id{.queue = Queue(), .ids = names.words};
  SLUICE_ASSIGN_OR_RETURN(const responses::DeadLetterPage found,
                          PostAdmin<DeadLetterPage>(server_, kListLetters.method, by_id));
  if (!found.dead_letters.empty()) return choice;
  names.tasks.swap(names.words);
  return ChooseLetters(names, named);
}

void DeadLetterCommands::PrintMissingTasks(const LetterChoice& choice) const {
  for (const std::string& task : choice.missing_tasks) {
    PrintError("queue {} has no dead letter of task {}", Queue(), task);
  }
}

CommandResult DeadLetterCommands::Show() const {
  SLUICE_RETURN_IF_ERROR(QueueName::Parse(Queue()).status());
  SLUICE_ASSIGN_OR_RETURN(const LetterChoice choice, Choose(/*is_for_show=*/true));
  PrintMissingTasks(choice);
  if (choice.ids.empty()) return ExitCode::kFailure;
  if (choice.ids.size() > 1) {
    PrintError("this is the latest of {} dead letters with this task name", choice.ids.size());
  }
  return ToCommandResult(ShowDeadLetter(server_, Queue(), choice.ids.back(), is_json_));
}

template <typename Request>
CommandResult DeadLetterCommands::ForSelection(Step<Request> step, bool needs_selection) const {
  SLUICE_ASSIGN_OR_RETURN(Request request, FilterRequest<Request>(needs_selection));
  if constexpr (requires { request.all; }) {
    if (selection_.is_all) request.all = true;
  }
  if (selection_.names.empty()) return (this->*step)(request);

  SLUICE_ASSIGN_OR_RETURN(const LetterChoice choice, Choose(/*is_for_show=*/false));
  PrintMissingTasks(choice);
  if (choice.ids.empty()) return ExitCode::kFailure;
  request.ids = choice.ids;
  SLUICE_ASSIGN_OR_RETURN(const ExitCode code, (this->*step)(request));
  return choice.missing_tasks.empty() ? code : ExitCode::kFailure;
}

CommandResult DeadLetterCommands::ListSelected(const requests::ListDeadLetters& request) const {
  const std::string headings = fmt::format(kLetterRow, "ID", "ENDED", "ATTEMPTS", "LAST", "NAME");
  Listing listing(is_json_, is_full_ ? "" : headings, is_full_ ? &PrintLetter : &PrintLetterRow);
  requests::ListDeadLetters with_view = request;
  if (is_full_) with_view.view = "FULL";
  std::uint64_t left = limit_;
  DeadLetterPage last_page;
  const auto add = [&listing](const responses::DeadLetter& row) { listing.Add(row); };
  SLUICE_RETURN_IF_ERROR(
      listing.End(ListAdmin(server_, kListLetters, with_view, &left, add, &last_page)));
  WarnOfDroppedLetters(last_page.dropped);
  return ExitCode::kOk;
}

CommandResult DeadLetterCommands::Groups() const {
  SLUICE_ASSIGN_OR_RETURN(const auto request,
                          FilterRequest<requests::GroupDeadLetters>(/*needs_selection=*/false));
  SLUICE_ASSIGN_OR_RETURN(
      const responses::DeadLetterGroups response,
      PostAdmin<responses::DeadLetterGroups>(server_, "dead-letters:groups", request,
                                             /*has_timeout=*/false));
  Listing listing(is_json_, fmt::format(kCauseRow, "GROUP", "COUNT", "LAST ENDED", "CAUSE"),
                  &PrintCauseRow);
  const auto& groups = response.groups;
  for (std::size_t i = 0; i < groups.size() && i < limit_; ++i) listing.Add(groups[i]);
  SLUICE_RETURN_IF_ERROR(listing.End(absl::OkStatus()));
  if (response.other_count && limit_ > groups.size()) {
    PrintError("{} more dead letters are in smaller groups; --search finds them",
               response.other_count.value_or(0));
  }
  WarnOfDroppedLetters(response.dropped);
  return ExitCode::kOk;
}

CommandResult DeadLetterCommands::RedriveSelected(
    const requests::ChangeDeadLetters& request) const {
  requests::ChangeDeadLetters edited = request;
  SLUICE_RETURN_IF_ERROR(edit_.Apply(server_, &edited));
  SLUICE_ASSIGN_OR_RETURN(const LetterChanges changes, RedriveLetters(server_, edited, is_json_));
  return ReportChanges(changes);
}

CommandResult DeadLetterCommands::DeleteSelected(const requests::ChangeDeadLetters& request) const {
  SLUICE_ASSIGN_OR_RETURN(const LetterChanges changes, DeleteLetters(server_, request, is_json_));
  return ReportChanges(changes);
}

CommandResult DeadLetterCommands::ReportChanges(const LetterChanges& changes) const {
  FlushOutput();
  for (const std::string& id : changes.name_taken) {
    PrintError("dead letter {} not redriven: its task name is in use by another task", id);
  }
  for (const std::string& id : changes.already_replayed) {
    PrintError("dead letter {} not redriven: a replay has already copied it, so you can delete it",
               id);
  }
  for (const std::string& id : changes.not_found) {
    PrintError("queue {} has no dead letter {}", Queue(), id);
  }
  if (!changes.name_taken.empty() || !changes.not_found.empty()) return ExitCode::kFailure;
  if (changes.count > 0 || selection_.group.empty()) return ExitCode::kOk;
  return NotFound("no dead letter of queue {} is in group {}{}", Queue(), selection_.group,
                  FilterCount() > 1 ? " and matches the other filters" : "");
}

}  // namespace

void AddDeadLetterCommands(Registry& tasks) { tasks.Make<DeadLetterCommands>()->AddTo(tasks); }

}  // namespace sluice::cli

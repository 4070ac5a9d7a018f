// SPDX-License-Identifier: Apache-2.0

// `sluice tasks history|find|replay`: finished tasks, through the admin API of a running server.

#include "base/counted.h"
#include "base/names.h"
#include "cli/common/display.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/commands.h"
#include "cli/remote/explain.h"
#include "cli/remote/search_pages.h"
#include "cli/remote/selection_flags.h"
#include "responses/tasks.h"

namespace sluice::cli {
namespace {

constexpr std::string_view kHistoryRow = "{:<27}  {:<9} {:>8} {:>4} {:>9}  {:<24}  {}";
constexpr PagedMethod<requests::ListHistory, responses::TaskHistory, responses::Task> kListHistory{
    "tasks:history", &responses::TaskHistory::tasks, kPageMax,
    &responses::TaskHistory::next_page_token, &requests::ListHistory::page_token};

constexpr std::uint64_t kFoundTasksDefault = 50;

Status NoHistory() {
  return FailedPrecondition(
      "the server keeps no history, because its setting \"history.retention\" or "
      "\"history.bytes_max\" is 0");
}

/// The sink's task names say nothing to a reader, so a search shows where the text is in the body.
void PrintExcerpt(const responses::Task& task) {
  if (task.match && task.match->excerpt) PrintLine("  in the body: {}", *task.match->excerpt);
}

void PrintHistoryRow(const responses::Task& task) {
  PrintLine(kHistoryRow, task.end_time.value_or("-"), task.state, task.dispatch_count,
            task.http_status ? std::to_string(*task.http_status) : "-",
            task.latency_seconds ? fmt::format("{:.3f}s", *task.latency_seconds) : "-",
            task.key.value_or("-"),
            task.purged_tasks ? fmt::format("({})", Counted(*task.purged_tasks, "task"))
                              : task.name.substr(task.name.rfind('/') + 1));
  if (task.redriven.value_or(false)) PrintLine("  redriven since");
  PrintExcerpt(task);
}

Listing<responses::Task> HistoryListing(bool is_json) {
  return {is_json,
          fmt::format(kHistoryRow, "ENDED", "OUTCOME", "ATTEMPTS", "LAST", "LATENCY", "KEY", "ID"),
          &PrintHistoryRow};
}

void PrintFoundTask(const responses::Task& task) {
  PrintLine("{}", task.name);
  PrintLine("  {}: {}", task.state, WaitText(task.summary));
  if (task.key) PrintLine("  key {}", *task.key);
  PrintSentRequest(task);
}

void PrintMatchingTask(const responses::Task& task) {
  PrintFoundTask(task);
  const responses::TextMatch match = task.match.value_or(responses::TextMatch{});
  if (match.field == "HASHED_ID")
    PrintLine("  exact match: a sink (such as `sluice sink`) derived the task's name from this id");
  if (match.field == "URL" && !task.url.empty()) PrintLine("  URL {}", task.url);
  PrintExcerpt(task);
}

std::string_view QueueOfFoundTask(const responses::Task& task) {
  return std::string_view(task.name).substr(0, task.name.rfind("/tasks/"));
}

/// Each task is followed by its copies. A copy whose original is gone is printed like a task.
void PrintFoundTasks(const responses::FoundTasks& found, bool is_json) {
  std::vector<responses::Task> others = found.copies;
  for (const responses::Task& task : found.tasks) {
    std::vector<responses::Task> copies;
    std::erase_if(others, [&](const responses::Task& copy) {
      if (QueueOfFoundTask(copy) != QueueOfFoundTask(task)) return false;
      copies.push_back(copy);
      return true;
    });
    if (is_json) {
      nlohmann::json json = responses::ToJson(task);
      if (!copies.empty()) json["copies"] = responses::ToJson(copies);
      PrintJson(json);
      continue;
    }
    PrintFoundTask(task);
    for (const responses::Task& copy : copies) {
      PrintLine("  copied as {}", copy.name.substr(copy.name.rfind('/') + 1));
      PrintLine("    {}: {}", copy.state, WaitText(copy.summary));
      if (copy.webhook_id) PrintLine("    webhook-id {}", *copy.webhook_id);
    }
    if (task.replayable.value_or(false) && !task.dead_letter)
      PrintLine("  `sluice tasks replay {}` sends it again", task.name);
  }
  for (const responses::Task& copy : others) {
    if (is_json) {
      PrintJson(copy);
    } else {
      PrintFoundTask(copy);
    }
  }
}

std::string ExtentOfSearch(const responses::FoundTasks& found) {
  if (!found.history_enabled) return "no queue";
  if (found.kept_since)
    return fmt::format("waiting tasks, dead letters, and the history since {}", *found.kept_since);
  return fmt::format("waiting tasks and dead letters; the history is {}",
                     *found.history_enabled ? "empty" : "turned off");
}

class HistoryCommands {
 public:
  void AddTo(Registry& tasks);

 private:
  void AddFind(CLI::App* find);
  void AddPageToken(CLI::App* command, const char* search_flag);

  CommandResult List() const;
  CommandResult SearchHistory(requests::ListHistory request) const;
  CommandResult Find() const { return queue_.empty() ? FindInAllQueues() : SearchQueue(); }
  CommandResult FindInAllQueues() const;
  CommandResult SearchQueue() const;
  CommandResult Replay() const;

  SelectionFlags selection_;
  ShortNames names_;
  std::string replay_id_ = "1";
  std::string server_;
  std::string id_;
  std::string text_;
  std::string queue_;
  std::string key_;
  std::optional<std::string> page_token_;
  std::uint64_t limit_ = kUnlimited;
  std::uint64_t find_limit_ = kFoundTasksDefault;
  bool is_json_ = false;
};

void HistoryCommands::AddPageToken(CLI::App* command, const char* search_flag) {
  AddOptionalText(command, "--page-token", &page_token_,
                  "Continue a search, using the token that it printed")
      ->type_name("TOKEN")
      ->needs(search_flag);
}

void HistoryCommands::AddFind(CLI::App* find) {
  find->add_option("TEXT", text_,
                   "A task's ID, or the value of a sink's --task-id before hashing. With --queue, "
                   "you can also give a webhook-id, or part of an ID, URL or body")
      ->required();
  find->add_option("--queue", queue_,
                   "Search the waiting tasks, dead letters and history of this queue for the text")
      ->type_name("QUEUE")
      ->check(&CheckNotEmpty);
  AddKeyFilter(find, &key_);
  AddLimitOption(find, &find_limit_);
  find->get_option("--limit")->capture_default_str();
  AddPageToken(find, "--queue");
  names_.AddLocationOptions(find);
  for (const char* flag : {"--key", "--limit", "--project", "--location"}) {
    find->get_option(flag)->needs("--queue");
  }
}

void HistoryCommands::AddTo(Registry& tasks) {
  CLI::App* const list = tasks.Add("history", "List the finished tasks of a queue, newest first.",
                                   this, &HistoryCommands::List);
  selection_.AddTo(list, "ended");
  selection_.AddOutcomeTo(list, "Only completed, exhausted, expired, deleted or purged tasks");
  AddSearchOption(
      list, &text_,
      "Search for this text as `tasks find --queue` does, and list exact matches first");
  AddLimitOption(list, &limit_);
  AddPageToken(list, "--search");
  CLI::App* const find =
      tasks.Add("find", "Find a task by its ID in all queues, or by any text in one queue.", this,
                &HistoryCommands::Find);
  AddFind(find);
  CLI::App* const replay = OnlyReportsItsWork(tasks.Add(
      "replay", "Send one finished task again, as a new task.", this, &HistoryCommands::Replay));
  replay->add_option("TASK", id_, "QUEUE/ID or a full name")->required();
  replay
      ->add_option("--replay-id", replay_id_,
                   "Names this replay. Repeating the command with the same ID creates no "
                   "duplicate; use a new ID to replay the task again")
      ->capture_default_str();
  names_.AddLocationOptions(replay);
  for (CLI::App* command : {list, find, replay}) {
    AddJsonFlag(command, &is_json_);
    AddServerOption(command, &server_);
  }
}

CommandResult HistoryCommands::List() const {
  SLUICE_ASSIGN_OR_RETURN(const requests::ListHistory request, selection_.Request());
  if (!text_.empty()) return SearchHistory(request);
  Listing listing = HistoryListing(is_json_);
  std::uint64_t left = limit_;
  SLUICE_RETURN_IF_ERROR(
      listing.End(ListAdmin(server_, kListHistory, request, &left,
                            [&listing](const responses::Task& task) { listing.Add(task); })));
  if (left < limit_) return ExitCode::kOk;
  // An empty list must not be mistaken for proof that nothing was sent.
  SLUICE_ASSIGN_OR_RETURN(const auto page,
                          PostAdmin<responses::TaskHistory>(server_, kListHistory.method, request));
  if (!page.enabled) return NoHistory();
  if (page.kept_since) PrintError("no task matches; the history begins at {}", *page.kept_since);
  return ExitCode::kOk;
}

CommandResult HistoryCommands::SearchHistory(requests::ListHistory request) const {
  request.search = text_;
  request.page_token = page_token_;
  Listing listing = HistoryListing(is_json_);
  SLUICE_ASSIGN_OR_RETURN(const SearchResult result,
                          ReadSearchPages<responses::TaskHistory>(
                              server_, kListHistory.method, request, limit_,
                              [&listing](const responses::Task& task) { listing.Add(task); }));
  if (result.match_count == 0 && result.extent.history_enabled == false) return NoHistory();
  FlushOutput();
  PrintError("{}{}", result.match_count == 0 ? "no task matches. " : "", result.Summary());
  return ExitCode::kOk;
}

CommandResult HistoryCommands::SearchQueue() const {
  requests::SearchTasks request{
      .queue = names_.Queue(queue_), .text = text_, .page_token = page_token_};
  SLUICE_RETURN_IF_ERROR(QueueName::Parse(request.queue).status());
  if (!key_.empty()) request.key = key_;
  Listing listing(is_json_, "", &PrintMatchingTask);
  SLUICE_ASSIGN_OR_RETURN(const SearchResult result,
                          ReadSearchPages<responses::SearchedTasks>(
                              server_, "tasks:search", request, find_limit_,
                              [&listing](const responses::Task& task) { listing.Add(task); }));
  if (result.match_count == 0) {
    return NotFound("found no task of queue {}{} that matches \"{}\". {}", request.queue,
                    key_.empty() ? "" : " with the key " + key_, text_, result.Summary());
  }
  if (is_json_) {
    PrintError("{}", result.Summary());
  } else {
    PrintLine("{}", result.Summary());
  }
  return ExitCode::kOk;
}

CommandResult HistoryCommands::FindInAllQueues() const {
  SLUICE_ASSIGN_OR_RETURN(
      const auto found,
      PostAdmin<responses::FoundTasks>(server_, "tasks:find", requests::FindTasks{.id = text_}));
  PrintFoundTasks(found, is_json_);
  if (found.unavailable_shards) {
    return Unavailable("{} could not be searched; see `sluice shards`",
                       Counted(found.unavailable_shards->size(), "shard"));
  }
  if (found.tasks.empty() && found.copies.empty()) {
    return NotFound(
        "no queue that you may read has a task {}; the search covered {}. With --queue, it also "
        "looks at webhook-ids, URLs and bodies",
        text_, ExtentOfSearch(found));
  }
  if (!is_json_) PrintLine("The search covered {}.", ExtentOfSearch(found));
  return ExitCode::kOk;
}

CommandResult HistoryCommands::Replay() const {
  SLUICE_ASSIGN_OR_RETURN(const TaskName name, TaskName::Parse(names_.Task(id_)));
  SLUICE_ASSIGN_OR_RETURN(const auto task,
                          CallAdmin<responses::Task>(ExplainRequest(server_, name.ToString())));
  if (task.dead_letter) {
    return FailedPrecondition(
        "task {} is a dead letter; `sluice tasks dead-letters redrive` sends it again", task.name);
  }
  if (!task.end_time)
    return FailedPrecondition("task {} has not finished: {}", task.name, WaitText(task.summary));
  if (!task.replayable.value_or(false)) {
    return FailedPrecondition(
        "the history has not kept the request of task {}. Either its queue did not have `--history "
        "full`, or the history dropped the request to stay within history.bytes_max",
        task.name);
  }
  const requests::ReplayTasks request{.queue = name.queue.ToString(),
                                      .ids = std::vector{task.history_id.value_or("")},
                                      .replay_id = replay_id_};
  SLUICE_ASSIGN_OR_RETURN(const auto result,
                          PostAdmin<responses::TasksChanged>(server_, "tasks:replay", request));
  if (result.missing > 0) return NotFound("task {} is no longer in the history", task.name);
  if (result.skipped > 0) {
    return AlreadyExists(
        "task {} was already replayed with this --replay-id; another id sends it again", task.name);
  }
  if (is_json_) {
    PrintJson(result);
  } else {
    PrintLine("1 replayed");
  }
  return ExitCode::kOk;
}

}  // namespace

void AddHistoryCommands(Registry& tasks) { tasks.Make<HistoryCommands>()->AddTo(tasks); }

}  // namespace sluice::cli

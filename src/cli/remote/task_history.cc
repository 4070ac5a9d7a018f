// SPDX-License-Identifier: Apache-2.0

// `sluice tasks history|find|replay`: finished tasks, through the admin API of a running server.

#include "base/counted.h"
#include "base/names.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/commands.h"
#include "cli/remote/explain.h"
#include "cli/remote/selection_flags.h"
#include "responses/tasks.h"

namespace sluice::cli {
namespace {

constexpr std::string_view kHistoryRow = "{:<27}  {:<9} {:>8} {:>4} {:>9}  {:<24}  {}";
constexpr PagedMethod<requests::ListHistory, responses::TaskHistory, responses::Task> kListHistory{
    "tasks:history", &responses::TaskHistory::tasks, kPageMax,
    &responses::TaskHistory::next_page_token, &requests::ListHistory::page_token};

void PrintHistoryRow(const responses::Task& task) {
  PrintLine(kHistoryRow, task.end_time.value_or("-"), task.state.value_or("-"), task.dispatch_count,
            task.http_status ? std::to_string(*task.http_status) : "-",
            task.latency_seconds ? fmt::format("{:.3f}s", *task.latency_seconds) : "-",
            task.key.value_or("-"),
            task.purged_tasks ? fmt::format("({})", Counted(*task.purged_tasks, "task"))
                              : task.name.substr(task.name.rfind('/') + 1));
}

void PrintFoundTask(const responses::Task& task) {
  PrintLine("{}", task.name);
  PrintLine("  {}: {}", task.state.value_or("-"), task.summary);
  if (task.key) PrintLine("  key {}", *task.key);
  PrintSentRequest(task);
}

std::string_view QueueOfFoundTask(const responses::Task& task) {
  return std::string_view(task.name).substr(0, task.name.rfind("/tasks/"));
}

/// Each task is followed by its copies. A copy whose original is gone is printed like a task.
void PrintFoundTasks(const responses::FoundTasks& found, bool is_json) {
  std::vector<responses::Task> others = OrEmpty(found.copies);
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
      PrintLine("    {}: {}", copy.state.value_or("-"), copy.summary);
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
  CommandResult List() const;
  CommandResult Find() const;
  CommandResult Replay() const;

  SelectionFlags selection_;
  ShortNames names_;
  std::string replay_id_ = "1";
  std::string server_;
  std::string id_;
  std::uint64_t limit_ = kUnlimited;
  bool is_json_ = false;
};

void HistoryCommands::AddTo(Registry& tasks) {
  CLI::App* const list = tasks.Add("history", "List the finished tasks of a queue, newest first.",
                                   this, &HistoryCommands::List);
  selection_.AddTo(list, "ended");
  selection_.AddOutcomeTo(list, "Only completed, exhausted, expired, deleted or purged tasks");
  AddLimitOption(list, &limit_);
  CLI::App* const find =
      tasks.Add("find", "Find a task and its copies in all queues, whatever its state.", this,
                &HistoryCommands::Find);
  find->add_option("ID", id_, "The last part of the task's name")->required();
  CLI::App* const replay = tasks.Add("replay", "Send one finished task again, as a new task.", this,
                                     &HistoryCommands::Replay);
  replay->add_option("TASK", id_, "QUEUE/ID or a full name")->required();
  replay
      ->add_option("--replay-id", replay_id_,
                   "Repeating the command creates no duplicate; use a new ID to replay it again")
      ->capture_default_str();
  names_.AddLocationOptions(replay);
  for (CLI::App* command : {list, find, replay}) {
    AddJsonFlag(command, &is_json_);
    AddServerOption(command, &server_);
  }
}

CommandResult HistoryCommands::List() const {
  SLUICE_ASSIGN_OR_RETURN(const requests::ListHistory request, selection_.Request());
  Listing listing(
      is_json_,
      fmt::format(kHistoryRow, "ENDED", "OUTCOME", "ATTEMPTS", "LAST", "LATENCY", "KEY", "ID"),
      &PrintHistoryRow);
  std::uint64_t left = limit_;
  SLUICE_RETURN_IF_ERROR(
      listing.End(ListAdmin(server_, kListHistory, request, &left,
                            [&listing](const responses::Task& task) { listing.Add(task); })));
  if (left < limit_) return ExitCode::kOk;
  // An empty list must not be mistaken for proof that nothing was sent.
  SLUICE_ASSIGN_OR_RETURN(const auto page,
                          PostAdmin<responses::TaskHistory>(server_, kListHistory.method, request));
  if (!page.enabled) {
    return FailedPrecondition(
        "the server keeps no history: it is turned off, or the cluster's format is below 5");
  }
  if (page.kept_since) PrintError("no task matches; the history begins at {}", *page.kept_since);
  return ExitCode::kOk;
}

CommandResult HistoryCommands::Find() const {
  SLUICE_ASSIGN_OR_RETURN(
      const auto found,
      PostAdmin<responses::FoundTasks>(server_, "tasks:find", requests::FindTasks{.id = id_}));
  PrintFoundTasks(found, is_json_);
  if (found.unavailable_shards) {
    return Unavailable("{} could not be searched; see `sluice shards`",
                       Counted(found.unavailable_shards->size(), "shard"));
  }
  if (found.tasks.empty() && OrEmpty(found.copies).empty()) {
    return NotFound("no queue that you may read has a task {}; the search covered {}", id_,
                    ExtentOfSearch(found));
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
    return FailedPrecondition("task {} has not finished: {}", task.name, task.summary);
  if (!task.replayable.value_or(false)) {
    return FailedPrecondition(
        "the history has not kept the request of task {}. Either its queue lacked history=full, or "
        "the history dropped the request to stay within history.bytes_max",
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

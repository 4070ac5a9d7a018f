// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/task_history.h"

#include "base/counted.h"
#include "cli/common/flags.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "responses/tasks.h"

namespace sluice::cli {
namespace {

constexpr std::string_view kHistoryRow = "{:<27}  {:<9} {:>8} {:>4} {:>9}  {:<24}  {}";
constexpr PagedMethod<responses::TaskHistory, responses::Task> kListHistory{
    "tasks:history", &responses::TaskHistory::tasks, kPageMax,
    &responses::TaskHistory::next_page_token};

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
}

}  // namespace

void HistoryCommands::AddTo(CLI::App* tasks) {
  list_ = tasks->add_subcommand("history", "List the finished tasks of a queue, newest first.");
  selection_.AddTo(list_, "ended");
  selection_.AddOutcomeTo(list_, "Only completed, exhausted, expired, deleted or purged tasks");
  AddLimitOption(list_, &limit_);
  find_ = tasks->add_subcommand("find", "Find a waiting or finished task in all queues.");
  find_->add_option("ID", id_, "The last part of the task's name")->required();
  for (CLI::App* command : {list_, find_}) {
    AddJsonFlag(command, &is_json_);
    AddServerOption(command, &server_);
  }
}

CommandResult HistoryCommands::List() const {
  SLUICE_ASSIGN_OR_RETURN(const nlohmann::json request, selection_.Request());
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
  SLUICE_ASSIGN_OR_RETURN(const auto found,
                          PostAdmin<responses::FoundTasks>(server_, "tasks:find", {{"id", id_}}));
  for (const responses::Task& task : found.tasks) is_json_ ? PrintJson(task) : PrintFoundTask(task);
  if (found.unavailable_shards) {
    return Unavailable("{} could not be searched; see `sluice shards`",
                       Counted(found.unavailable_shards->size(), "shard"));
  }
  if (!found.tasks.empty()) return ExitCode::kOk;
  return NotFound("no queue that you may read has a task {}, either waiting or in its history",
                  id_);
}

}  // namespace sluice::cli

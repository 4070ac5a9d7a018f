// SPDX-License-Identifier: Apache-2.0
#include "cli/tasks.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "api/errors.h"
#include "base/names.h"
#include "base/text.h"
#include "cli/resources.h"
#include "cli/terminal.h"
#include "sluice/env/system.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr const char* kQueue = "Q or projects/P/locations/L/queues/Q";

/// The status code of the last attempt.
std::string LastText(const Json& task) {
  const Json attempt = task.value("lastAttempt", Json::object());
  if (!attempt.contains("dispatchTime")) return "-";
  if (!attempt.contains("responseTime")) return "in flight";
  const auto code = ParseNumber<int>(ValueText(attempt, "/responseStatus/code", "0"));
  return std::string(api::NameOf(static_cast<absl::StatusCode>(code.value_or(0))));
}

void PrintTaskRow(const Json& task) {
  PrintLine("{:<28} {:>8} {:<19} {}", ValueText(task, "/scheduleTime", "-"),
            ValueText(task, "/dispatchCount", "0"), LastText(task), ValueText(task, "/name", "-"));
}

StatusOr<Json> TaskOf(const TaskCommands::NewTask& task, const std::string& queue) {
  Json request = {{"url", task.url}, {"httpMethod", task.method}};
  if (!task.body.empty()) request["body"] = absl::Base64Escape(task.body);
  for (const std::string& header : task.headers) {
    const std::size_t colon = header.find(':');
    if (colon == 0 || colon == std::string::npos) {
      return InvalidArgument("--header {}: expected NAME: VALUE", header);
    }
    std::string value = header.substr(colon + 1);
    absl::StripAsciiWhitespace(&value);
    request["headers"][header.substr(0, colon)] = value;
  }
  Json resource = {{"httpRequest", std::move(request)}};
  if (!task.id.empty()) resource["name"] = fmt::format("{}/tasks/{}", queue, task.id);
  if (!task.delay.empty()) {
    SLUICE_ASSIGN_OR_RETURN(const Duration delay, ParseSpan("delay", task.delay));
    resource["scheduleTime"] =
        absl::FormatTime(absl::RFC3339_full, env::SystemClock().Now() + delay, absl::UTCTimeZone());
  }
  return resource;
}

}  // namespace

void TaskCommands::AddCreate(CLI::App* tasks) {
  create_ = tasks->add_subcommand("create", "Create a task that sends an HTTP request.");
  create_->add_option("QUEUE", queue_, kQueue)->required();
  create_->add_option("URL", new_.url, "Target URL")->required();
  create_->add_option("--method", new_.method, "HTTP method")->capture_default_str();
  create_->add_option("--header", new_.headers, "NAME: VALUE; repeatable")->allow_extra_args(false);
  create_->add_option("--body", new_.body, "Request body");
  create_->add_option("--delay", new_.delay, "Delay before the first attempt")
      ->type_name("DURATION");
  create_->add_option("--id", new_.id, "Task ID, for deduplication [default: generated]");
}

void TaskCommands::AddTo(CLI::App* tasks) {
  AddCreate(tasks);
  list_ = tasks->add_subcommand("list", "List the tasks of a queue.");
  show_ = tasks->add_subcommand("show", "Show all fields of a task, including its body.");
  run_ = tasks->add_subcommand(
      "run", "Dispatch tasks now, ignoring their schedule and the queue's state and limits.");
  delete_ = tasks->add_subcommand("delete", "Delete tasks. This cannot be undone.");
  list_->add_option("QUEUE", queue_, kQueue)->required();
  AddLimitOption(list_, &limit_);
  constexpr const char* kTask = "Q/T or projects/P/locations/L/queues/Q/tasks/T";
  show_->add_option("TASK", tasks_, kTask)->required()->expected(1);
  for (CLI::App* command : {run_, delete_}) {
    command->add_option("TASK", tasks_, fmt::format("{}; one or more", kTask))->required();
  }
  for (CLI::App* command : {create_, list_, show_, run_, delete_}) {
    command->add_flag("--json", is_json_, "Print JSON, one object per line");
    names_.AddLocationOptions(command);
    AddServerOption(command, &server_);
  }
}

bool TaskCommands::is_chosen() const {
  return list_ != nullptr && (*create_ || *list_ || *show_ || *run_ || *delete_);
}

CommandResult TaskCommands::Run() const {
  if (*create_ || *list_) {
    const std::string queue = names_.Queue(queue_);
    SLUICE_RETURN_IF_ERROR(QueueName::Parse(queue).status());
    return *create_ ? Create(queue) : List(queue);
  }
  // Checks all names before the first call, so that a typo changes nothing.
  const std::vector<std::string> tasks = names_.All(tasks_, &ShortNames::Task);
  for (const std::string& task : tasks) {
    if (task.find('/') == std::string::npos) {
      return InvalidArgument("\"{}\" is not a task name; use QUEUE/TASK or a full name", task);
    }
    SLUICE_RETURN_IF_ERROR(TaskName::Parse(task).status());
  }
  if (*show_) return Show(tasks.front());
  return *run_ ? RunNow(tasks) : DeleteNamed(PublicApi(server_), tasks, is_json_);
}

CommandResult TaskCommands::Create(const std::string& queue) const {
  SLUICE_ASSIGN_OR_RETURN(const Json task, TaskOf(new_, queue));
  SLUICE_ASSIGN_OR_RETURN(const Json created,
                          PublicApi(server_).Create(queue + "/tasks", {{"task", task}}));
  PrintName(created, is_json_);
  return ExitCode::kOk;
}

CommandResult TaskCommands::List(const std::string& queue) const {
  bool has_headings = is_json_;
  const auto print_headings = [&has_headings] {  // not above an error
    if (std::exchange(has_headings, true)) return;
    PrintLine("{:<28} {:>8} {:<19} {}", "DUE", "ATTEMPTS", "LAST", "NAME");
  };
  std::uint64_t left = limit_;
  Status status = PublicApi(server_).List(queue, "tasks", "", &left, [&](const Json& task) {
    print_headings();
    if (is_json_) PrintJson(task);
    if (!is_json_) PrintTaskRow(task);
  });
  if (!status.ok()) return status;
  print_headings();
  return ExitCode::kOk;
}

CommandResult TaskCommands::Show(const std::string& task) const {
  SLUICE_ASSIGN_OR_RETURN(const Json found, PublicApi(server_).Get(task, "responseView=FULL"));
  PrintResource(found, is_json_);
  return ExitCode::kOk;
}

CommandResult TaskCommands::RunNow(const std::vector<std::string>& tasks) const {
  const PublicApi service(server_);
  return ForEachName(tasks, [&](const std::string& name) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const Json task, service.Call(name, "run"));
    if (is_json_) PrintJson(task);
    if (!is_json_) {
      PrintLine("{}: attempt {} started", name, ValueText(task, "/dispatchCount", "?"));
    }
    return absl::OkStatus();
  });
}

}  // namespace sluice::cli

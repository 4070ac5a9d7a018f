// SPDX-License-Identifier: Apache-2.0

// `sluice tasks create|list|show|run|delete`, through the public API of a running server. For dead
// letters see dead_letters.cc.

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "base/names.h"
#include "base/url_host.h"
#include "base/value_text.h"
#include "cli/common/display.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "cli/common/short_names.h"
#include "cli/common/terminal.h"
#include "cli/remote/body_flags.h"
#include "cli/remote/commands.h"
#include "cli/remote/dead_letters.h"
#include "cli/remote/explain.h"
#include "cli/remote/failure_text.h"
#include "cli/remote/header_flags.h"
#include "cli/remote/public_api.h"
#include "cli/remote/task_listing.h"
#include "sluice/env/system.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr const char* kQueue = "The queue's ID or full name";

struct NewTaskFlags {
  std::string url;
  std::string method = "POST";
  std::vector<std::string> headers;  // NAME: VALUE
  BodyFlags body;
  std::string delay;
  std::string schedule_time;
  std::string dispatch_deadline;
  std::string oidc_account;
  std::string oidc_audience;
  std::string oauth_account;
  std::string oauth_scope;
  std::string id;  // empty: the server chooses
};

StatusOr<Json> TaskOf(const NewTaskFlags& task, const std::string& queue) {
  Json request = {{"url", task.url}, {"httpMethod", task.method}};
  if (const std::string_view warning = TrailingSpaceWarning(task.url); !warning.empty())
    PrintError("warning: {}", warning);
  SLUICE_ASSIGN_OR_RETURN(const std::optional<std::string> body, task.body.Read());
  if (body && !body->empty()) request["body"] = absl::Base64Escape(*body);
  SLUICE_ASSIGN_OR_RETURN(const auto headers, ParseHeaderFlags(task.headers));
  if (!headers.empty()) request["headers"] = headers;
  if (!task.oidc_account.empty()) {
    request["oidcToken"] = {{"serviceAccountEmail", task.oidc_account},
                            {"audience", task.oidc_audience}};
  }
  if (!task.oauth_account.empty()) {
    request["oauthToken"] = {{"serviceAccountEmail", task.oauth_account},
                             {"scope", task.oauth_scope}};
  }
  Json resource = {{"httpRequest", std::move(request)}};
  if (!task.id.empty()) resource["name"] = fmt::format("{}/tasks/{}", queue, task.id);
  if (!task.delay.empty()) {
    SLUICE_ASSIGN_OR_RETURN(const Duration delay, ParseSpan("delay", task.delay));
    resource["scheduleTime"] =
        absl::FormatTime(absl::RFC3339_full, env::SystemClock().Now() + delay, absl::UTCTimeZone());
  }
  if (!task.schedule_time.empty()) {
    const StatusOr<Time> time = ParseTime(task.schedule_time);
    if (!time.ok()) return InvalidArgument("--schedule-time: {}", Message(time.status()));
    resource["scheduleTime"] = TimeText(*time);
  }
  if (!task.dispatch_deadline.empty()) {
    SLUICE_ASSIGN_OR_RETURN(const std::int64_t seconds,
                            ParseSeconds("dispatch-deadline", task.dispatch_deadline));
    resource["dispatchDeadline"] = fmt::format("{}s", seconds);
  }
  return resource;
}

class TaskCommands {
 public:
  void AddTo(Registry& registry);

 private:
  void AddCreate(Registry& tasks);

  CommandResult Create() const;
  CommandResult List() const;
  CommandResult Show() const;
  CommandResult RunNow() const;
  CommandResult Delete() const;

  StatusOr<std::string> CheckedQueue() const;
  /// Checks all names before the first call, so that a typo changes nothing.
  StatusOr<std::vector<std::string>> CheckedTasks() const;
  /// `missing` is the error of the public API, which knows no task that has ended.
  CommandResult ShowEnded(const std::string& task, const Status& missing) const;

  std::string server_;
  ShortNames names_;
  std::string queue_;
  std::vector<std::string> tasks_;
  NewTaskFlags new_;
  TaskListing listing_;
  bool is_json_ = false;
};

void TaskCommands::AddCreate(Registry& tasks) {
  CLI::App* const create = OnlyReportsItsWork(tasks.Add(
      "create", "Create a task that sends an HTTP request.", this, &TaskCommands::Create));
  create->add_option("QUEUE", queue_, kQueue)->required();
  create->add_option("URL", new_.url, "Target URL")->required();
  create->add_option("--method", new_.method, "HTTP method")->capture_default_str();
  create->add_option("--header", new_.headers, "A request header, as NAME: VALUE; repeatable")
      ->allow_extra_args(false);
  new_.body.AddTo(create);
  create->add_option("--delay", new_.delay, "Delay before the first attempt")
      ->type_name("DURATION");
  const auto add = [create](const char* name, std::string* value, const char* type,
                            const char* help) {
    return create->add_option(name, *value, help)->type_name(type)->check(CheckNotEmpty);
  };
  add("--schedule-time", &new_.schedule_time, "TIME",
      "Time of the first attempt, such as 2030-01-31T10:00:00Z")
      ->excludes("--delay");
  add("--dispatch-deadline", &new_.dispatch_deadline, "DURATION",
      "How long an attempt may take, 15s to 30m [default: the queue's, or 10m]");
  CLI::Option* const oidc = add("--oidc-service-account-email", &new_.oidc_account, "EMAIL",
                                "Send an identity token of this account");
  add("--oidc-token-audience", &new_.oidc_audience, "TEXT",
      "Audience of the identity token [default: the URL]")
      ->needs(oidc);
  CLI::Option* const oauth = add("--oauth-service-account-email", &new_.oauth_account, "EMAIL",
                                 "Send an access token of this account")
                                 ->excludes(oidc);
  add("--oauth-token-scope", &new_.oauth_scope, "TEXT",
      "Scope of the access token [default: cloud-platform]")
      ->needs(oauth);
  create->add_option("--id", new_.id, "Task ID, for deduplication [default: generated]");
}

void TaskCommands::AddTo(Registry& registry) {
  Registry& tasks =
      registry.AddGroup("tasks", "Create, list, show, run, delete, export and import tasks.");
  AddCreate(tasks);
  CLI::App* const list = tasks.Add("list", "List the tasks of a queue.", this, &TaskCommands::List);
  list->add_option("QUEUE", queue_, kQueue)->required();
  listing_.AddTo(list);
  constexpr const char* kTask = "QUEUE/TASK, or the task's full name";
  const std::string several = fmt::format("{}; one or more", kTask);
  tasks.Add("show", "Show a task with its body and failed attempts.", this, &TaskCommands::Show)
      ->add_option("TASK", tasks_, kTask)
      ->required()
      ->expected(1);
  OnlyReportsItsWork(
      tasks.Add("run",
                "Dispatch tasks now, ignoring their schedule and the queue's state and limits.",
                this, &TaskCommands::RunNow))
      ->add_option("TASK", tasks_, several)
      ->required();
  OnlyReportsItsWork(
      tasks.Add("delete", "Delete tasks. This cannot be undone.", this, &TaskCommands::Delete))
      ->add_option("TASK", tasks_, several)
      ->required();
  for (CLI::App* command : tasks.commands()) {
    AddJsonFlag(command, &is_json_);
    names_.AddLocationOptions(command);
    AddServerOption(command, &server_);
  }
  AddEraseTaskCommand(tasks);
  AddHistoryCommands(tasks);
  AddBulkCommands(tasks);
  AddTransferCommands(tasks);
  AddDeadLetterCommands(tasks);
}

StatusOr<std::string> TaskCommands::CheckedQueue() const {
  std::string queue = names_.Queue(queue_);
  SLUICE_RETURN_IF_ERROR(QueueName::Parse(queue).status());
  return queue;
}

StatusOr<std::vector<std::string>> TaskCommands::CheckedTasks() const {
  std::vector<std::string> tasks = names_.All(tasks_, &ShortNames::Task);
  for (const std::string& task : tasks) {
    if (task.find('/') == std::string::npos) {
      return InvalidArgument("\"{}\" is not a task name; use QUEUE/TASK or a full name", task);
    }
    SLUICE_RETURN_IF_ERROR(TaskName::Parse(task).status());
  }
  return tasks;
}

CommandResult TaskCommands::List() const {
  SLUICE_ASSIGN_OR_RETURN(const std::string queue, CheckedQueue());
  return ToCommandResult(listing_.Print(server_, queue, is_json_));
}

CommandResult TaskCommands::Delete() const {
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> tasks, CheckedTasks());
  return DeleteNamed(PublicApi(server_), tasks, is_json_);
}

CommandResult TaskCommands::Create() const {
  SLUICE_ASSIGN_OR_RETURN(const std::string queue, CheckedQueue());
  SLUICE_ASSIGN_OR_RETURN(const Json task, TaskOf(new_, queue));
  SLUICE_ASSIGN_OR_RETURN(const Json created,
                          PublicApi(server_).Create(queue + "/tasks", {{"task", task}}));
  PrintName(created, is_json_);
  return ExitCode::kOk;
}

CommandResult TaskCommands::Show() const {
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> tasks, CheckedTasks());
  const std::string& task = tasks.front();
  StatusOr<Json> found = PublicApi(server_).Get(task, "responseView=FULL");
  if (absl::IsNotFound(found.status())) return ShowEnded(task, found.status());
  if (!found.ok()) return found.status();
  if (found->contains("lastAttempt")) {
    // The task may have ended since, or the caller may lack the permission to explain it.
    const responses::Task explanation =
        CallAdmin<responses::Task>(ExplainRequest(server_, task)).value_or(responses::Task());
    const auto& attempts = explanation.attempts;
    if (!attempts.empty()) {
      (*found)["attempts"] = is_json_
                                 ? responses::ToJson(attempts)
                                 : Json(FailureLines(attempts, attempts.size(), explanation.url));
    }
  }
  PrintResource(*found, is_json_);
  return ExitCode::kOk;
}

CommandResult TaskCommands::ShowEnded(const std::string& task, const Status& missing) const {
  const responses::Task explanation =
      CallAdmin<responses::Task>(ExplainRequest(server_, task)).value_or(responses::Task());
  if (explanation.state == "COMPLETED") {
    return NotFound("task {} no longer exists: it completed at {} with HTTP {}", task,
                    explanation.end_time.value_or(""), explanation.http_status.value_or(0));
  }
  if (explanation.history_id)
    return NotFound("task {} no longer exists: {}", task, explanation.summary);
  const std::string& id = OrEmpty(explanation.dead_letter).id;
  if (id.empty()) return missing;
  SLUICE_RETURN_IF_ERROR(
      ShowDeadLetter(server_, task.substr(0, task.rfind("/tasks/")), id, is_json_));
  return ExitCode::kOk;
}

CommandResult TaskCommands::RunNow() const {
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> tasks, CheckedTasks());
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

}  // namespace

void AddTaskCommands(Registry& registry) { registry.Make<TaskCommands>()->AddTo(registry); }

}  // namespace sluice::cli

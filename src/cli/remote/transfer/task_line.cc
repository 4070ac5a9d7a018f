// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/transfer/task_line.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/names.h"
#include "base/printable.h"
#include "cli/remote/transfer/task_fields.h"
#include "front/json/message_json.h"
#include "sink_runner/mapping/not_json.h"

namespace sluice::cli {
namespace {

/// The parser calls its input "the JSON body", which a reader would take for the body of the task.
/// It also quotes an invalid value, which can have a megabyte.
std::string CauseOfJsonError(const Status& error) {
  constexpr std::size_t kCauseBytesMax = 300;
  constexpr std::string_view kBeforeCause = "v2.Task: ";
  std::string_view cause = Message(error);
  if (const std::size_t at = cause.find(kBeforeCause); at != std::string_view::npos) {
    cause.remove_prefix(at + kBeforeCause.size());
  }
  return fmt::format("{}{}", cause.substr(0, kCauseBytesMax),
                     cause.size() > kCauseBytesMax ? "..." : "");
}

/// The parser's own message does not help with a file in another format.
Status ExplainInvalidTaskLine(std::string_view line, const Status& error) {
  if (line.substr(std::min(line.find_first_not_of(" \t"), line.size())).starts_with('[')) {
    return InvalidArgument(
        "this is a JSON array, but each line must be one task; convert the file with `jq -c "
        "'.[]'`");
  }
  if (nlohmann::json::accept(line)) {
    return InvalidArgument("this is not a valid task: {}", CauseOfJsonError(error));
  }
  const sink_runner::NotJsonReason reason = sink_runner::WhyNotJson(line);
  if (reason.command.empty()) return InvalidArgument("this is not JSON: {}", reason.cause);
  return InvalidArgument("this is not JSON: {}{}; unless the file was cut short, try `{} FILE`",
                         reason.cause, reason.cause_in_file, reason.command);
}

void ClearOutputFields(google::cloud::tasks::v2::Task* task) {
  task->clear_create_time();
  task->clear_dispatch_count();
  task->clear_response_count();
  task->clear_first_attempt();
  task->clear_last_attempt();
  task->clear_view();
  if (task->app_engine_http_request().has_app_engine_routing()) {
    task->mutable_app_engine_http_request()->mutable_app_engine_routing()->clear_host();
  }
}

}  // namespace

StatusOr<std::string> FormatTaskLine(google::cloud::tasks::v2::Task task) {
  // The details of a status may have types that this program does not know, and so cannot print.
  if (task.last_attempt().has_response_status()) {
    task.mutable_last_attempt()->mutable_response_status()->clear_details();
  }
  SLUICE_ASSIGN_OR_RETURN(std::string line, front::PrintJson(task, {.is_pretty = false}));
  // PrintableJson is slow, and most lines have nothing for it to escape.
  const auto is_plain = [](char c) { return static_cast<unsigned char>(c) < 0x7F; };
  if (std::ranges::all_of(line, is_plain)) return line;
  return PrintableJson(line);
}

StatusOr<google::cloud::tasks::v2::Task> ParseTaskLine(std::string_view line,
                                                       std::string_view queue) {
  google::cloud::tasks::v2::Task task;
  if (const Status parsed = front::ParseJson(line, &task); !parsed.ok()) {
    return ExplainInvalidTaskLine(line, parsed);
  }
  if (task.view() == google::cloud::tasks::v2::Task::BASIC) {
    return InvalidArgument(
        "the task has the view BASIC, so it was listed without its body; use `sluice tasks "
        "export`, or list it with the view FULL");
  }
  if (task.name().empty()) {
    return InvalidArgument(
        "the task has no name, so a repeated import would create it twice; add \"name\" with a "
        "unique ID");
  }
  if (!task.has_http_request() && !task.has_app_engine_http_request()) {
    return InvalidArgument("the task has neither an httpRequest nor an appEngineHttpRequest");
  }
  task.set_name(fmt::format("{}/tasks/{}", queue, IdOfTask(task)));
  SLUICE_RETURN_IF_ERROR(TaskName::Parse(task.name()).status());
  ClearOutputFields(&task);
  return task;
}

}  // namespace sluice::cli

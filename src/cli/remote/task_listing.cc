// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/task_listing.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>

#include "absl/strings/ascii.h"
#include "admin/tasks/task_list.h"
#include "base/error_texts.h"
#include "base/value_text.h"
#include "cli/common/display.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_listing.h"
#include "cli/remote/failure_text.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr std::string_view kListedStates = "scheduled|due|retrying|in-flight|completed";
constexpr std::string_view kTaskRow = "{:<28} {:>8} {:<19} {}";

/// The public API has the HTTP status only in the message of the attempt's status.
std::string LastStatusOfResource(const Json& task) {
  const Json attempt = task.value("lastAttempt", Json::object());
  if (!attempt.contains("dispatchTime")) return "-";
  if (!attempt.contains("responseTime")) return "in flight";
  const auto status =
      AttemptMessage::Parse(ValueText(attempt, "/responseStatus/message", "")).http_status;
  return status ? std::to_string(*status) : "no response";
}

void PrintTaskResource(const Json& task) {
  PrintLine(kTaskRow, ValueText(task, "/scheduleTime", "-"), ValueText(task, "/dispatchCount", "0"),
            LastStatusOfResource(task), ValueText(task, "/name", "-"));
}

constexpr PagedMethod<requests::ListTasks, responses::TaskPage, responses::Task> kListTasks{
    "tasks:list", &responses::TaskPage::tasks, admin::kTaskPageMax,
    &responses::TaskPage::next_page_token, &requests::ListTasks::page_token};

void PrintSelectedTask(const responses::Task& task) {
  const std::string last =
      task.http_status ? std::to_string(*task.http_status) : LastStatusText(task.attempts);
  PrintLine(kTaskRow, task.end_time.value_or(task.schedule_time.value_or("-")), task.dispatch_count,
            task.state == "IN_FLIGHT" ? "in flight" : last, task.name);
}

/// `IN_FLIGHT` for `in-flight`; the API's spelling is accepted too.
StatusOr<std::string> ApiStateName(const std::string& text) {
  std::string state = absl::AsciiStrToLower(text);
  std::ranges::replace(state, '_', '-');
  if (const Status known = ParseChoice(state, kListedStates).status(); !known.ok()) {
    return InvalidArgument("--state: {}", Message(known));
  }
  std::ranges::replace(state, '-', '_');
  return absl::AsciiStrToUpper(state);
}

}  // namespace

void TaskListing::AddTo(CLI::App* list) {
  CLI::Option* const state = list->add_option("--state", state_, "Only tasks in this state")
                                 ->type_name(std::string(kListedStates))
                                 ->check(&CheckNotEmpty);
  list->add_flag("--completed", is_completed_, "The latest tasks that succeeded, latest first")
      ->excludes(state);
  AddSearchOption(list, &search_, "Only tasks with this text in their ID or URL");
  AddKeyFilter(list, &key_);
  AddLimitOption(list, &limit_);
}

Status TaskListing::Print(const std::string& server, const std::string& queue, bool is_json) const {
  requests::ListTasks body{.queue = queue};
  if (!search_.empty()) body.filter = search_;
  if (!key_.empty()) body.key = key_;
  if (is_completed_ || !state_.empty()) {
    SLUICE_ASSIGN_OR_RETURN(body.state, ApiStateName(is_completed_ ? "completed" : state_));
  }
  const bool is_selection = body.filter || body.key || body.state;
  const char* const time = body.state == "COMPLETED" ? "ENDED" : "DUE";
  const std::string headings = fmt::format(kTaskRow, time, "ATTEMPTS", "LAST", "NAME");
  const PublicApi service(server);
  std::uint64_t left = limit_;
  if (!is_selection) {
    Listing listing(is_json, headings, &PrintTaskResource);
    return listing.End(
        service.List(queue, "tasks", "", &left, [&](const Json& task) { listing.Add(task); }));
  }
  if ((body.filter || body.key) && body.state == "COMPLETED") {
    PrintError(
        "this searches only the last 100 tasks that completed since the server started; `sluice "
        "tasks find ID` and `sluice tasks history` cover the history");
  }
  Listing listing(is_json, headings, &PrintSelectedTask);
  const Status status =
      listing.End(ListAdmin(server, kListTasks, body, &left, [&](const responses::Task& task) {
        if (!is_json || task.end_time) return listing.Add(task);
        // With --json, a task that still exists also gets the fields that it has in a plain
        // listing.
        Json both = service.Get(task.name, "").value_or(Json::object());
        both.update(responses::ToJson(task));
        PrintJson(both);
      }));
  if (status.ok() && body.filter && left == limit_) {
    FlushOutput();
    PrintError(
        "no task has this text in its ID or URL. Bodies were not searched; `sluice tasks find TEXT "
        "--queue {}` searches them too",
        queue);
  }
  return status;
}

}  // namespace sluice::cli

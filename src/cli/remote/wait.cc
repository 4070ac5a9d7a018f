// SPDX-License-Identifier: Apache-2.0

// `sluice wait`: returns when queues and subscriptions of a running server are idle.

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "admin/idle/idle_check.h"
#include "admin/idle/idle_waits.h"
#include "base/counted.h"
#include "base/value_text.h"
#include "cli/common/admin_client.h"
#include "cli/common/display.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/short_names.h"
#include "cli/common/status_line.h"
#include "cli/common/terminal.h"
#include "cli/remote/commands.h"
#include "cli/remote/queue_progress.h"
#include "env/sleep.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"

namespace sluice::cli {
namespace {

constexpr Duration kWaitTimeoutMax = absl::Hours(24 * 365);

/// `projects/P` if all names are in this project, otherwise nothing. A role on it then suffices.
std::string CommonProject(const std::vector<std::string>& names) {
  const std::string& first = names.front();
  const std::string project = first.substr(0, first.find('/', first.find('/') + 1));
  const bool is_common = std::ranges::all_of(
      names, [&project](const std::string& name) { return name.starts_with(project + "/"); });
  return is_common ? project : std::string();
}

/// Outlasts restarts of the server, and its limit on the time of one call.
StatusOr<responses::IdleReport> AwaitIdle(const std::string& server, requests::WaitUntilIdle body,
                                          Duration timeout) {
  constexpr Duration kRetryDelay = absl::Milliseconds(500);
  const env::MonotonicTime end = env::After(std::chrono::steady_clock::now(), timeout);
  const auto time_left = [end] {
    return std::max(absl::ZeroDuration(), absl::FromChrono(end - std::chrono::steady_clock::now()));
  };
  AdminRequest request{server, std::string(admin::kWaitPath), std::nullopt};
  std::string reported;
  while (true) {
    request.server_wait = std::min(time_left(), admin::kIdleTimeoutMax);
    body.timeout = DurationText(absl::Ceil(request.server_wait, absl::Milliseconds(1)));
    request.json_body = BodyOf(body);
    auto report = CallAdmin<responses::IdleReport>(request);
    const bool is_away = absl::IsUnavailable(report.status());
    const bool is_busy = report.ok() && !report->idle;
    if ((!is_away && !is_busy) || time_left() <= kRetryDelay) return report;
    // The address may just be wrong, so the user must not learn of this only at the timeout.
    const std::string reason(Message(report.status()));
    if (std::exchange(reported, reason) != reason && is_away)
      PrintError("trying again until the timeout: {}", reason);
    env::SleepFor(kRetryDelay);
  }
}

/// The progress of the queue with the most tasks among those that `body` waits for, if any.
std::string ReadBusiestQueue(const std::string& server, requests::WaitUntilIdle body,
                             const std::stop_token& stop) {
  body.timeout = "0s";
  const auto report = CallAdmin<responses::IdleReport>({.server = server,
                                                        .path = std::string(admin::kWaitPath),
                                                        .json_body = BodyOf(body),
                                                        .stop = stop});
  if (!report.ok() || report->queues.empty()) return {};
  const auto& queue = *std::ranges::max_element(report->queues, {}, &responses::Queue::tasks);
  return fmt::format("{}: {}", queue.name.substr(queue.name.rfind('/') + 1),
                     ReadQueueProgress(server, queue, stop).Line());
}

/// Shows a status line on a terminal. Its own thread asks the server, so that a slow response does
/// not hold up the line.
StatusOr<responses::IdleReport> AwaitIdleWithProgress(const std::string& server,
                                                      const requests::WaitUntilIdle& body,
                                                      Duration timeout) {
  constexpr Duration kProgressInterval = absl::Seconds(2);
  env::Mutex mutex;
  std::string text;
  const StatusLine line({.text = [&] {
    const env::MutexLock lock(mutex);
    return text;
  }});
  if (!line.is_live()) return AwaitIdle(server, body, timeout);
  const std::jthread reader([&](const std::stop_token& stop) {
    while (env::SleepFor(kProgressInterval, stop)) {
      std::string latest = ReadBusiestQueue(server, body, stop);
      const env::MutexLock lock(mutex);
      text = std::move(latest);
    }
  });
  return AwaitIdle(server, body, timeout);
}

/// On standard error, because scripts read the table. Each queue takes two calls, hence the limit.
void PrintProgressOfQueues(const std::string& server, std::vector<responses::Queue> queues) {
  constexpr std::size_t kQueuesMax = 5;
  std::ranges::stable_sort(queues, std::ranges::greater(), &responses::Queue::tasks);
  queues.resize(std::min(queues.size(), kQueuesMax));
  FlushOutput();
  for (const responses::Queue& queue : queues) {
    PrintError("{}: {}", queue.name, ReadQueueProgress(server, queue).Line());
  }
}

void PrintBusy(const responses::IdleReport& report) {
  constexpr std::string_view kRow = "{:>9} {:>9}  {}: {}";
  PrintLine("{:>9} {:>9}  {}", "BACKLOG", "IN FLIGHT", "NAME");
  for (const responses::Queue& row : report.queues) {
    PrintLine(kRow, row.tasks, row.in_flight, row.name, WaitText(row.summary));
  }
  for (const responses::Subscription& row : report.subscriptions) {
    PrintLine(kRow, row.backlog, row.leased, row.name, WaitText(row.summary));
  }
  for (const std::string& job : responses::OrEmpty(report.jobs)) {
    PrintLine(kRow, "-", "-", job, "a run has not ended");
  }
}

class WaitCommand {
 public:
  void AddTo(Registry& registry);

 private:
  CommandResult Run() const;

  CLI::App* command_ = nullptr;
  std::string server_;
  ShortNames names_;
  std::vector<std::string> resources_;
  std::string timeout_;
  bool ignores_scheduled_ = false;
  bool is_json_ = false;
};

void WaitCommand::AddTo(Registry& registry) {
  command_ = registry.Add("wait", "Wait until queues, subscriptions and jobs are idle.", this,
                          &WaitCommand::Run);
  command_->add_option("NAME", resources_,
                       "What to wait for: queues/Q, subscriptions/S or a full name [default: "
                       "everything, or everything in --project]");
  timeout_ = DurationText(admin::kIdleTimeoutDefault);
  command_
      ->add_option("--timeout", timeout_,
                   "If work remains after this time, list it and exit with 1")
      ->type_name("DURATION")
      ->capture_default_str();
  command_->add_flag("--ignore-scheduled", ignores_scheduled_,
                     "Do not wait for tasks and retries that are due later");
  command_->add_flag("--json", is_json_, "Print JSON");
  names_.AddLocationOptions(command_);
  AddServerOption(command_, &server_);
}

CommandResult WaitCommand::Run() const {
  const StatusOr<Duration> timeout = ParseDuration(timeout_, absl::ZeroDuration(), kWaitTimeoutMax);
  if (!timeout.ok()) return InvalidArgument("--timeout: {}", Message(timeout.status()));
  const std::vector<std::string> names = names_.All(resources_, &ShortNames::Resource);
  for (const std::string& name : names) {
    if (name.starts_with("projects/")) continue;
    return InvalidArgument("\"{}\" is not queues/Q, subscriptions/S or a full name", name);
  }
  requests::WaitUntilIdle body{.names = names, .ignore_scheduled = ignores_scheduled_};
  if (!names.empty()) {
    body.project = CommonProject(names);
  } else if (command_->count("--location") > 0) {
    return InvalidArgument(
        "--location applies only to queue names, but you gave none; name a queue or remove "
        "--location");
  } else if (command_->count("--project") > 0) {
    body.project = names_.Project();
  }

  SLUICE_ASSIGN_OR_RETURN(const auto report, AwaitIdleWithProgress(server_, body, *timeout));
  if (is_json_) PrintJson(report);
  if (report.dead_letters) {
    PrintError("the queues hold {}; see `sluice tasks dead-letters list`",
               Counted(*report.dead_letters, "dead letter"));
  }
  if (report.idle) return ExitCode::kOk;
  if (!is_json_) {
    PrintBusy(report);
    PrintProgressOfQueues(server_, report.queues);
  }
  PrintError("not idle after {}", DurationText(*timeout));
  if (report.stopped_clock) PrintError("{}", report.stopped_clock->text);
  return ExitCode::kFailure;
}

}  // namespace

void AddWaitCommand(Registry& registry) { registry.Make<WaitCommand>()->AddTo(registry); }

}  // namespace sluice::cli

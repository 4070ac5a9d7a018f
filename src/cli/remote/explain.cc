// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/explain.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/counted.h"
#include "base/message_names.h"
#include "base/names.h"
#include "base/text.h"
#include "cli/common/admin_client.h"
#include "cli/common/display.h"
#include "cli/common/flags.h"
#include "cli/common/short_names.h"
#include "cli/common/terminal.h"
#include "cli/remote/commands.h"
#include "cli/remote/failure_text.h"
#include "responses/jobs.h"

namespace sluice::cli {
namespace {

constexpr std::size_t kFailuresExplainedMax = 5;

void PrintReasons(const std::vector<responses::Reason>& reasons) {
  for (const responses::Reason& each : reasons)
    PrintLine("  {:<19} {}", each.reason, WaitText(each.text));
}

void PrintWaits(const std::vector<responses::Reason>& waits, const std::string& summary) {
  if (waits.empty()) PrintLine("  {}", WaitText(summary));
  PrintReasons(waits);
}

void PrintFailureLines(std::string_view heading, const std::vector<std::string>& lines) {
  if (lines.empty()) return;
  PrintLine("  {}:", heading);
  for (const std::string& line : lines) PrintLine("    {}", line);
}

void PrintLatestFailures(std::string_view what, std::size_t count,
                         const std::vector<std::string>& lines) {
  PrintFailureLines(
      fmt::format("{}failed {}", count > kFailuresExplainedMax ? "latest " : "", what), lines);
}

/// Prints all failed attempts that the history has kept of a finished task.
void PrintKeptFailures(const responses::Task& task) {
  const std::vector<responses::FailedAttempt>& failures = task.attempts;
  const std::int64_t missing =
      task.dispatch_count - std::ssize(failures) - (task.state == "COMPLETED" ? 1 : 0);
  PrintFailureLines(
      missing > 0 ? fmt::format("failed attempts ({} more not recorded in the history)", missing)
                  : "failed attempts",
      FailureLines(failures, failures.size(), responses::OrEmpty(task.sent_url)));
}

/// Prints where a task that has ended was sent. Its own URL is labelled, because its key or its
/// queue may have replaced it.
void PrintUrlsOfEndedTask(const responses::Task& task) {
  const std::string& url = task.url;
  const std::string& method = task.method;
  // Otherwise `url` is from the server's list of recent successes, with the key's URL applied.
  const bool is_as_created = task.replayable.value_or(false) || task.dead_letter;
  const std::string sent_url = task.sent_url.value_or(is_as_created ? "" : url);
  if (!sent_url.empty()) PrintLine("  {} {}", sent_url == url ? method : "sent to", sent_url);
  if (task.destination) PrintLine("  destination {}", *task.destination);
  if (task.request || (is_as_created && sent_url != url)) {
    PrintLine("  request as created, without the settings of its key and queue: {} {}", method,
              url);
  }
}

void PrintFailedPushes(std::vector<responses::FailedPush> failures) {
  std::reverse(failures.begin(), failures.end());
  PrintLatestFailures("pushes", failures.size(), FailureLines(failures, kFailuresExplainedMax));
}

void PrintExplainedName(const std::string& name, const char* label, const std::string& state) {
  PrintLine("{}", name);
  PrintLine("  {} {}", label, state);
}

void PrintTask(const responses::Task& response) {
  PrintExplainedName(response.name, "state", response.state);
  PrintWaits(response.waits, response.summary);
  PrintReasons(OrEmpty(response.warnings));
  if (!response.end_time && !response.url.empty()) {
    PrintLine("  {} {}", response.method, response.url);
  }
  if (response.key) PrintLine("  key {}", *response.key);
  PrintSentRequest(response);
  if (response.dead_letter) {
    PrintLine("  dead letter {}, ended {}", response.dead_letter->id,
              response.dead_letter->end_time);
  } else if (!response.end_time) {
    PrintLine("  schedule time {}, {}", response.schedule_time.value_or(""),
              Counted(response.dispatch_count, "attempt"));
  }
  if (!response.history_id) {
    const std::vector<responses::FailedAttempt>& failures = response.attempts;
    const std::string& url_above =
        response.end_time ? responses::OrEmpty(response.sent_url) : response.url;
    PrintLatestFailures("attempts", failures.size(),
                        FailureLines(failures, kFailuresExplainedMax, url_above));
  }
  // Says why there was no response, or why a redirect was not followed.
  const auto& status = OrEmpty(response.last_attempt).response_status;
  const std::string error = status ? status->message : OrEmpty(response.dead_letter).last_message;
  const std::string detail = ErrorDetail(error);
  const bool is_in_summary = response.state == "DEAD_LETTER" && response.summary.ends_with(detail);
  if (!detail.empty() && !is_in_summary) PrintLine("  last error: {}", detail);
}

std::string Retention(const responses::Retention& retention) {
  const std::string& effective = retention.effective;
  const std::string requested = retention.asked.value_or(effective);
  return requested == effective ? effective
                                : fmt::format("{} (requested: {})", effective, requested);
}

void PrintHeaderLines(const std::optional<std::vector<responses::HeaderLine>>& lines) {
  for (const responses::HeaderLine& line : OrEmpty(lines))
    PrintLine("  requests to {} get the header {} from the secrets file", line.origin, line.header);
}

void PrintReceiver(const responses::Receiver& receiver) {
  if (receiver.kind != "stream") return;
  PrintLine("  stream from {}: {}{} messages outstanding{}", receiver.peer.value_or(""),
            receiver.outstanding_messages.value_or(0),
            receiver.outstanding_messages_max
                ? fmt::format(" of {}", receiver.outstanding_messages_max.value_or(0))
                : "",
            receiver.does_not_read.value_or(false) ? "; the client is not reading" : "");
}

void PrintMessageWaits(const responses::Message& message) {
  PrintLine("message {}", message.message_id);
  PrintWaits(OrEmpty(message.waits), message.summary.value_or(""));
  if (message.receiver) PrintReceiver(*message.receiver);
  if (message.publish_time) {
    PrintLine("  published {}, failed {}", message.publish_time.value_or(""),
              Counted(message.failures.value_or(0), "time"));
  }
  if (message.ordering_key) PrintLine("  key {}", message.ordering_key.value_or(""));
  if (message.data) {
    PrintLine("  data: {}{}", DataText(message.data.value_or("")),
              AttributesText(message.attributes));
  }
  PrintFailedPushes(OrEmpty(message.push_failures));
}

void PrintSubscription(const responses::Subscription& response) {
  if (response.message) PrintMessageWaits(*response.message);
  PrintExplainedName(response.name, "status", response.status);
  PrintWaits(response.waits, response.summary);
  PrintReasons(response.warnings);
  PrintLine("  backlog {}, leased {}, waiting {}; retention {}", response.backlog, response.leased,
            response.waiting, Retention(response.retention));
  if (response.ordering) {
    PrintLine("  ordered; a subscriber gets {} of a key at a time",
              response.ordering == "ONE_AT_A_TIME" ? "one message" : "several messages");
  }
  if (const auto& letters = response.dead_letters) {
    PrintLine("  dead letters go to {} after {}; {} since the server started", letters->topic,
              Counted(letters->delivery_attempts_max, "attempt"), letters->sent);
    PrintLine("    list them with `sluice subscriptions dead-letters list {}`", response.name);
  }
  for (const responses::Receiver& receiver : OrEmpty(response.receivers)) PrintReceiver(receiver);
  const responses::PushState& push = OrEmpty(response.push);
  PrintHeaderLines(push.header_lines);
  if (!OrEmpty(response.push_failures).empty()) {
    PrintFailedPushes(*response.push_failures);
  } else if (push.last_failure) {
    PrintLine("  last failed push at {}: {}", push.last_failure->time,
              FailureText(*push.last_failure));
  }
}

void PrintQueue(const responses::Queue& response) {
  PrintExplainedName(response.name, "status", response.status);
  PrintWaits(response.waits, response.summary);
  PrintReasons(response.warnings);
  PrintLine("  {}, {} in flight; {} in the last minute; {}", Counted(response.tasks, "task"),
            response.in_flight, Counted(response.executed_last_minute, "attempt"),
            Counted(response.dead_letters, "dead letter"));
  PrintLine("  rate {} per second",
            RateText(response.effective_rate, response.max_dispatches_per_second));
  PrintHeaderLines(response.header_lines);
  if (response.key_count)
    PrintLine("  {} (see `sluice keys list`)", Counted(*response.key_count, "key"));
  for (const responses::Key& key : OrEmpty(response.limited_keys)) {
    for (const responses::Reason& wait : key.waits) {
      PrintLine("    {}: {}, {} in flight, rate {}; {}{}", key.key, Counted(key.tasks, "task"),
                key.in_flight, RateText(key.effective_rate, key.configured_rate), wait.reason,
                wait.until ? " until " + *wait.until : "");
    }
  }
  if (const std::uint64_t count = response.troubled_key_count.value_or(0); count > 0) {
    PrintLine("  the tasks of {} are not getting through:", Counted(count, "key"));
    for (const responses::TroubledKey& key : OrEmpty(response.troubled_keys))
      PrintLine("    {}: {}", key.key, key.status);
  }
  if (!response.last_failure) return;
  const responses::QueueFailure& failure = *response.last_failure;
  PrintLine("  last failure at {}, of task {}: {}", failure.time, failure.task,
            FailureText(failure));
}

void PrintTopic(const responses::Topic& response) {
  PrintLine("{}", response.name);
  PrintLine("  {}", response.summary);
  PrintReasons(response.warnings);
  PrintLine("  {} published; retention {}", Counted(response.messages_published, "message"),
            Retention(response.retention));
}

void PrintJob(const responses::Job& job) {
  PrintExplainedName(job.name, "status", job.status);
  PrintLine("  {}", job.summary);
  PrintReasons(job.warnings);
  PrintLine("  {} {}", job.method.value_or("publishes to"),
            job.url.value_or(job.topic.value_or("")));
  PrintHeaderLines(job.header_lines);
  PrintLine("  schedule \"{}\" in {}", job.schedule, job.time_zone);
  PrintLine("  {} succeeded, {} failed, {} skipped{}", Counted(job.runs_succeeded, "run"),
            job.runs_failed, job.runs_skipped.value_or(0),
            job.runs_cancelled ? fmt::format(", {} cancelled", *job.runs_cancelled) : "");
  if (!job.next_runs.empty()) PrintLine("  next runs:");
  for (const std::string& time : job.next_runs) PrintLine("    {}", time);
  if (!job.attempts.empty()) PrintLine("  last attempts:");
  for (const responses::JobAttempt& each : job.attempts)
    PrintLine("    {:<27}  {:.3f} s  {}", each.dispatch_time, each.latency_seconds, each.text);
  if (!OrEmpty(job.skips).empty()) PrintLine("  last skips:");
  for (const responses::JobSkip& each : OrEmpty(job.skips)) PrintLine("    {}", each.text);
}

template <typename T>
CommandResult FetchAndPrint(const AdminRequest& request, bool is_json, void (*print)(const T&)) {
  SLUICE_ASSIGN_OR_RETURN(const T response, CallAdmin<T>(request));
  if (is_json) {
    PrintJson(response);
  } else {
    print(response);
  }
  return ExitCode::kOk;
}

/// Validates a name according to the resource type that it appears to have.
Status CheckName(const std::string& name) {
  const auto has = [&name](std::string_view part) { return name.find(part) != std::string::npos; };
  if (has("/subscriptions/")) return SubscriptionName::Parse(name).status();
  if (has("/topics/")) return TopicName::Parse(name).status();
  if (has("/tasks/")) return TaskName::Parse(name).status();
  if (has("/queues/")) return QueueName::Parse(name).status();
  if (has("/jobs/")) return JobName::Parse(name).status();
  return InvalidArgument(
      "\"{}\" is not a task, queue, subscription, topic or job; use queues/Q, queues/Q/tasks/T, "
      "subscriptions/S, topics/T, jobs/J or a full name",
      name);
}

CommandResult Explain(const std::string& server, const std::string& name,
                      const std::string& message, bool is_json) {
  SLUICE_RETURN_IF_ERROR(CheckName(name));
  const bool is_subscription = SubscriptionName::Parse(name).ok();
  const bool is_topic = TopicName::Parse(name).ok();
  const bool is_queue = QueueName::Parse(name).ok();
  if (!is_subscription && !message.empty()) {
    return InvalidArgument("MESSAGE_ID requires a subscription, but \"{}\" is not one", name);
  }
  const AdminRequest request = ExplainRequest(server, name, message);
  if (is_subscription) return FetchAndPrint(request, is_json, &PrintSubscription);
  if (is_topic) return FetchAndPrint(request, is_json, &PrintTopic);
  if (JobName::Parse(name).ok()) return FetchAndPrint(request, is_json, &PrintJob);
  if (is_queue) return FetchAndPrint(request, is_json, &PrintQueue);
  return FetchAndPrint(request, is_json, &PrintTask);
}

struct ExplainFlags {
  std::string server;
  ShortNames names;
  std::string name;
  std::string message;
  bool is_json = false;
};

}  // namespace

void PrintSentRequest(const responses::Task& task) {
  if (task.webhook_id) PrintLine("  webhook-id {}", *task.webhook_id);
  if (task.end_time) PrintUrlsOfEndedTask(task);
  const responses::KeptRequest& request = OrEmpty(task.request);
  for (const auto& [name, value] : request.headers) PrintLine("  header {}: {}", name, value);
  if (!request.body.empty()) PrintLine("  body {}", DataText(request.body));
  if (task.history_id) PrintKeptFailures(task);
}

AdminRequest ExplainRequest(const std::string& server, std::string_view name,
                            std::string_view message) {
  AdminRequest request;
  request.server = server;
  request.path = "/admin/v1/explain/";
  AppendPercentEncoded(name, "-_.~/", &request.path);
  if (!message.empty()) {
    request.path += "/messages/";
    AppendPercentEncoded(message, kUnreservedMarks, &request.path);
  }
  return request;
}

void AddExplainCommand(Registry& registry) {
  auto* const flags = registry.Make<ExplainFlags>();
  CLI::App* const command = registry.Add(
      "explain", "Explain why a task, a queue, a message or a job is waiting.", [flags] {
        return Explain(flags->server, flags->names.Resource(flags->name), flags->message,
                       flags->is_json);
      });
  command
      ->add_option("NAME", flags->name,
                   "queues/Q, queues/Q/tasks/T, subscriptions/S, topics/T, jobs/J, or a full name")
      ->required();
  flags->names.AddLocationOptions(command);
  command->add_option("MESSAGE_ID", flags->message, "A message in the subscription");
  AddJsonFlag(command, &flags->is_json);
  AddServerOption(command, &flags->server);
}

}  // namespace sluice::cli

// SPDX-License-Identifier: Apache-2.0
#include "cli/explain.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/counted.h"
#include "base/message_names.h"
#include "base/names.h"
#include "base/text.h"
#include "cli/admin_client.h"
#include "cli/display.h"
#include "cli/resources.h"
#include "cli/terminal.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kFailuresExplainedMax = 5;

void PrintReasons(const Json& response, const char* list) {
  for (const Json& each : response.value(list, Json::array())) {
    PrintLine("  {:<19} {}", each.value("reason", ""), each.value("text", ""));
  }
}

void PrintWaits(const Json& response) {
  if (response.value("waits", Json::array()).empty()) {
    PrintLine("  {}", response.value("summary", ""));
  }
  PrintReasons(response, "waits");
}

/// `failures`: oldest first.
void PrintLatestFailures(const char* what, const Json& failures) {
  if (failures.empty()) return;
  PrintLine("  {}failed {}:", failures.size() > kFailuresExplainedMax ? "latest " : "", what);
  for (const std::string& line : FailureLines(failures, kFailuresExplainedMax)) {
    PrintLine("    {}", line);
  }
}

void PrintFailedPushes(const Json& response) {
  Json failures = response.value("push_failures", Json::array());
  std::reverse(failures.begin(), failures.end());
  PrintLatestFailures("pushes", failures);
}

/// The name, and the status or state if the server reports one.
void PrintExplainedName(const Json& response, const char* member) {
  PrintLine("{}", response.value("name", ""));
  if (response.contains(member)) PrintLine("  {} {}", member, response.value(member, ""));
}

void PrintTask(const Json& response) {
  PrintExplainedName(response, "state");
  PrintWaits(response);
  if (response.contains("url")) {
    PrintLine("  {} {}", response.value("method", ""), response.value("url", ""));
  }
  const std::string state = response.value("state", "");
  if (state == "DEAD_LETTER") {
    PrintLine("  dead letter {}, ended {}", ValueText(response, "/dead_letter/id", ""),
              ValueText(response, "/dead_letter/end_time", ""));
  } else if (state != "COMPLETED") {
    PrintLine("  schedule time {}, {}", response.value("schedule_time", ""),
              AttemptsText(response));
  }
  PrintLatestFailures("attempts", response.value("attempts", Json::array()));
  // Says why there was no response, or why a redirect was not followed.
  const std::string error = ValueText(response, "/last_attempt/response_status/message",
                                      ValueText(response, "/dead_letter/last_message", ""));
  const std::string detail = ErrorDetail(error);
  const bool is_in_summary =
      state == "DEAD_LETTER" && response.value("summary", "").ends_with(detail);
  if (!detail.empty() && !is_in_summary) PrintLine("  last error: {}", detail);
}

std::string Retention(const Json& response) {
  const Json retention = response.value("retention", Json::object());
  const std::string effective = retention.value("effective", "");
  const std::string requested = retention.value("asked", effective);
  return requested == effective ? effective
                                : fmt::format("{} (requested: {})", effective, requested);
}

void PrintReceiver(const Json& receiver) {
  if (receiver.value("kind", "") != "stream") return;
  PrintLine("  stream from {}: {}{} messages outstanding{}", receiver.value("peer", ""),
            receiver.value("outstanding_messages", 0),
            receiver.contains("outstanding_messages_max")
                ? fmt::format(" of {}", receiver.value("outstanding_messages_max", 0))
                : "",
            receiver.value("does_not_read", false) ? "; the client is not reading" : "");
}

void PrintMessageWaits(const Json& message) {
  PrintLine("message {}", message.value("message_id", ""));
  PrintWaits(message);
  if (message.contains("receiver")) PrintReceiver(message["receiver"]);
  if (message.contains("publish_time")) {
    PrintLine("  published {}, failed {} times", message.value("publish_time", ""),
              message.value("failures", 0));
  }
  if (message.contains("ordering_key")) PrintLine("  key {}", message.value("ordering_key", ""));
  if (message.contains("data")) {
    PrintLine("  data: {}{}", DataText(message.value("data", "")), AttributesText(message));
  }
  PrintFailedPushes(message);
}

void PrintSubscription(const Json& response) {
  if (response.contains("message")) PrintMessageWaits(response["message"]);
  PrintExplainedName(response, "status");
  PrintWaits(response);
  PrintReasons(response, "warnings");
  PrintLine("  backlog {}, leased {}, waiting {}; retention {}", response.value("backlog", 0),
            response.value("leased", 0), response.value("waiting", 0), Retention(response));
  for (const Json& receiver : response.value("receivers", Json::array())) PrintReceiver(receiver);
  const Json push = response.value("push", Json::object());
  if (!response.value("push_failures", Json::array()).empty()) {
    PrintFailedPushes(response);
  } else if (push.contains("last_failure")) {
    PrintLine("  last failed push at {}: {}", ValueText(push, "/last_failure/time", ""),
              FailureText(push["last_failure"]));
  }
}

void PrintQueue(const Json& response) {
  PrintExplainedName(response, "status");
  PrintWaits(response);
  PrintReasons(response, "warnings");
  PrintLine("  {}, {} in flight; {} in the last minute; {}",
            Counted(response.value("tasks", 0), "task"), response.value("in_flight", 0),
            Counted(response.value("executed_last_minute", 0), "attempt"),
            Counted(response.value("dead_letters", 0), "dead letter"));
  PrintLine("  rate {} per second", RateText(response.value("effective_rate", 0.0),
                                             response.value("max_dispatches_per_second", 0.0)));
  if (!response.contains("last_failure")) return;
  const Json& failure = response["last_failure"];
  PrintLine("  last failure at {}, of task {}: {}", failure.value("time", ""),
            failure.value("task", ""),
            failure.contains("http_status") ? FailureText(failure) : failure.value("text", ""));
}

void PrintTopic(const Json& response) {
  PrintLine("{}", response.value("name", ""));
  PrintLine("  {}", response.value("summary", ""));
  PrintReasons(response, "warnings");
  PrintLine("  {} messages published; retention {}", response.value("messages_published", 0),
            Retention(response));
}

/// Validates a name according to the resource type that it appears to have.
Status CheckName(const std::string& name) {
  const auto has = [&name](std::string_view part) { return name.find(part) != std::string::npos; };
  if (has("/subscriptions/")) return SubscriptionName::Parse(name).status();
  if (has("/topics/")) return TopicName::Parse(name).status();
  if (has("/tasks/")) return TaskName::Parse(name).status();
  if (has("/queues/")) return QueueName::Parse(name).status();
  return InvalidArgument(
      "\"{}\" is not a task, queue, subscription or topic; use queues/Q, queues/Q/tasks/T, "
      "subscriptions/S, topics/T or a full name",
      name);
}

}  // namespace

StatusOr<Json> FetchExplanation(const std::string& server, std::string_view name,
                                std::string_view message) {
  AdminRequest request;
  request.server = server;
  request.path = "/admin/v1/explain/";
  AppendPercentEncoded(name, "-_.~/", &request.path);
  if (!message.empty()) {
    request.path += "/messages/";
    AppendPercentEncoded(message, kUnreservedMarks, &request.path);
  }
  return CallAdmin(request);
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
  SLUICE_ASSIGN_OR_RETURN(const Json response, FetchExplanation(server, name, message));
  if (is_json) {
    PrintJson(response);
  } else if (is_subscription) {
    PrintSubscription(response);
  } else if (is_topic) {
    PrintTopic(response);
  } else if (is_queue) {
    PrintQueue(response);
  } else {
    PrintTask(response);
  }
  return ExitCode::kOk;
}

}  // namespace sluice::cli

// SPDX-License-Identifier: Apache-2.0
#include "cli/explain.h"

#include <nlohmann/json.hpp>

#include "base/message_names.h"
#include "base/names.h"
#include "base/text.h"
#include "cli/admin_client.h"
#include "cli/resources.h"
#include "cli/terminal.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

void PrintReasons(const Json& answer, const char* list) {
  for (const Json& each : answer.value(list, Json::array())) {
    PrintLine("  {:<18} {}", each.value("reason", ""), each.value("text", ""));
  }
}

void PrintWaits(const Json& answer) {
  if (answer.value("waits", Json::array()).empty()) {
    PrintLine("  {}", answer.value("summary", ""));
  }
  PrintReasons(answer, "waits");
}

void PrintTask(const Json& answer) {
  PrintLine("{}", answer.value("name", ""));
  PrintWaits(answer);
  PrintLine("  schedule time {}, attempts {} sent, {} answered", answer.value("schedule_time", ""),
            answer.value("dispatch_count", 0), answer.value("response_count", 0));
  const Json attempt = answer.value("last_attempt", Json::object());
  if (attempt.contains("response_status")) {
    const Json& status = attempt["response_status"];
    PrintLine("  last attempt at {}: code {} {}", attempt.value("dispatch_time", ""),
              status.value("code", 0), status.value("message", ""));
  }
}

std::string Retention(const Json& answer) {
  const Json retention = answer.value("retention", Json::object());
  const std::string effective = retention.value("effective", "");
  const std::string asked = retention.value("asked", effective);
  return asked == effective ? effective : fmt::format("{} (asked for: {})", effective, asked);
}

void PrintReceiver(const Json& receiver) {
  if (receiver.value("kind", "") != "stream") return;
  PrintLine("  stream from {}: {} messages out{}{}", receiver.value("peer", ""),
            receiver.value("outstanding_messages", 0),
            receiver.contains("outstanding_messages_max")
                ? fmt::format(" of {}", receiver.value("outstanding_messages_max", 0))
                : "",
            receiver.value("does_not_read", false) ? "; it does not read what it was sent" : "");
}

void PrintMessageWaits(const Json& message) {
  PrintLine("message {}", message.value("message_id", ""));
  PrintWaits(message);
  if (message.contains("receiver")) PrintReceiver(message["receiver"]);
  if (message.contains("publish_time")) {
    PrintLine("  published {}, failed {} times", message.value("publish_time", ""),
              message.value("failures", 0));
  }
}

void PrintSubscription(const Json& answer) {
  if (answer.contains("message")) PrintMessageWaits(answer["message"]);
  PrintLine("{}", answer.value("name", ""));
  PrintWaits(answer);
  PrintReasons(answer, "warnings");
  PrintLine("  backlog {}, leased {}, waiting {}; kept for {}", answer.value("backlog", 0),
            answer.value("leased", 0), answer.value("waiting", 0), Retention(answer));
  for (const Json& receiver : answer.value("receivers", Json::array())) PrintReceiver(receiver);
  const Json push = answer.value("push", Json::object());
  if (push.contains("last_failure")) {
    const Json& failure = push["last_failure"];
    PrintLine("  last failed push at {}: {} {}", failure.value("time", ""),
              failure.value("outcome", ""),
              failure.contains("http_status") ? fmt::format("{}", failure["http_status"].get<int>())
                                              : failure.value("message", ""));
  }
}

void PrintQueue(const Json& answer) {
  PrintLine("{}", answer.value("name", ""));
  PrintWaits(answer);
  PrintLine("  {} tasks, {} of them under way; {} attempts in the last minute; {} gave up",
            answer.value("tasks", 0), answer.value("in_flight", 0),
            answer.value("executed_last_minute", 0), answer.value("dead_letters", 0));
}

void PrintTopic(const Json& answer) {
  PrintLine("{}", answer.value("name", ""));
  PrintLine("  {}", answer.value("summary", ""));
  PrintLine("  {} messages published; kept for {}", answer.value("messages_published", 0),
            Retention(answer));
}

/// Checks a name as one of the resource type that it appears to have.
Status CheckName(const std::string& name) {
  const auto has = [&name](std::string_view part) { return name.find(part) != std::string::npos; };
  if (has("/subscriptions/")) return SubscriptionName::Parse(name).status();
  if (has("/topics/")) return TopicName::Parse(name).status();
  if (has("/tasks/")) return TaskName::Parse(name).status();
  if (has("/queues/")) return QueueName::Parse(name).status();
  return InvalidArgument(
      "\"{}\" names no task, queue, subscription or topic; write queues/Q, queues/Q/tasks/T, "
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
                      const std::string& message) {
  SLUICE_RETURN_IF_ERROR(CheckName(name));
  const bool is_subscription = SubscriptionName::Parse(name).ok();
  const bool is_topic = TopicName::Parse(name).ok();
  const bool is_queue = QueueName::Parse(name).ok();
  if (!is_subscription && !message.empty()) {
    return InvalidArgument(
        "a message id goes with the name of a subscription, as "
        "projects/P/subscriptions/S; \"{}\" is none",
        name);
  }
  SLUICE_ASSIGN_OR_RETURN(const Json answer, FetchExplanation(server, name, message));
  if (is_subscription) {
    PrintSubscription(answer);
  } else if (is_topic) {
    PrintTopic(answer);
  } else if (is_queue) {
    PrintQueue(answer);
  } else {
    PrintTask(answer);
  }
  return ExitCode::kOk;
}

}  // namespace sluice::cli

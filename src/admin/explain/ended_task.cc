// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/ended_task.h"

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/escaping.h"
#include "admin/explain/failure.h"
#include "admin/explain/task.h"
#include "base/counted.h"
#include "base/value_text.h"

namespace sluice::admin {
namespace {

using Json = nlohmann::json;

}  // namespace

Json LetterToJson(const QueueName& queue, const core::DeadLetter& letter, bool is_full,
                  ResponseAccess responses) {
  const core::TaskBody& body = *letter.task.body;
  const core::TaskProgress& progress = letter.task.progress;
  const AttemptFailure failure = FailureOf(letter);
  Json json = {{"id", std::to_string(body.sequence)},
               {"name", TaskName{queue, body.task_id}.ToString()},
               {"create_time", TimeText(body.create_time)},
               {"end_time", TimeText(letter.end_time)},
               {"dispatch_count", progress.dispatch_count},
               {"response_count", progress.response_count},
               {"method", core::MethodName(body.request.method)},
               {"url", body.request.url},
               {"attempts", PastAttemptsToJson(progress.past, responses)},
               {"cause", failure.CauseKey(responses)},
               {"text", failure.Describe(responses)}};
  if (progress.last_attempt) {
    json["last_message"] = progress.last_attempt->response_time
                               ? progress.last_attempt->status.message
                               : std::string(kInterruptedAttempt);
  } else {
    json["last_message"] = failure.error;
  }
  if (!is_full) return json;
  Json headers = Json::object();
  for (const core::Header& header : body.request.headers) headers[header.name] = header.value;
  json["headers"] = std::move(headers);
  json["has_token"] = !std::holds_alternative<std::monostate>(body.request.token);
  json["dispatch_deadline"] = fmt::format("{}s", absl::ToDoubleSeconds(body.dispatch_deadline));
  json["body"] = absl::Base64Escape(body.request.body);
  return json;
}

Json ExplainDeadLetter(const QueueName& queue, const core::DeadLetter& letter, Time now,
                       ResponseAccess responses) {
  Json json =
      ExplanationToJson({queue, letter.task.body->task_id}, {letter.task, {}}, now, responses);
  json["state"] = "DEAD_LETTER";
  json["end_time"] = TimeText(letter.end_time);
  json["dead_letter"] = LetterToJson(queue, letter, /*is_full=*/false, responses);
  json["summary"] = fmt::format("it is a dead letter after {}; last failure: {}",
                                Counted(letter.task.progress.dispatch_count, "attempt"),
                                FailureOf(letter).Describe(responses));
  return json;
}

Json CompletedTaskToJson(const QueueName& queue, const core::CompletedTask& task) {
  return {
      {"name", TaskName{queue, task.task_id}.ToString()},
      {"state", "COMPLETED"},
      {"method", core::MethodName(task.method)},
      {"url", task.url},
      {"create_time", TimeText(task.create_time)},
      {"end_time", TimeText(task.end_time)},
      {"latency_seconds", absl::ToDoubleSeconds(task.latency)},
      {"http_status", task.http_status},
      {"dispatch_count", task.dispatch_count},
      {"attempts", Json::array()},
      {"waits", Json::array()},
      {"summary", fmt::format("it completed with HTTP {} at {}, after {}", task.http_status,
                              TimeText(task.end_time), Counted(task.dispatch_count, "attempt"))}};
}

}  // namespace sluice::admin

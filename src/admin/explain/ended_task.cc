// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/ended_task.h"

#include <cstdint>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/escaping.h"
#include "admin/explain/failure.h"
#include "admin/explain/task.h"
#include "base/counted.h"
#include "base/value_text.h"

namespace sluice::admin {

responses::DeadLetter DeadLetterResponse(const QueueName& queue, const core::DeadLetter& letter,
                                         bool is_full, ResponseAccess responses) {
  const core::TaskBody& body = *letter.task.body;
  const core::TaskProgress& progress = letter.task.progress;
  const AttemptFailure failure = FailureOf(letter);
  responses::DeadLetter result;
  result.id = std::to_string(body.sequence);
  result.name = TaskName{queue, body.task_id}.ToString();
  result.create_time = TimeText(body.create_time);
  result.end_time = TimeText(letter.end_time);
  result.dispatch_count = progress.dispatch_count;
  result.response_count = progress.response_count;
  result.method = core::MethodName(body.request.method);
  result.url = body.request.url;
  result.attempts = FailedAttemptsOf(progress.past, responses);
  result.cause = failure.CauseKey(responses);
  result.text = failure.Describe(responses);
  if (progress.last_attempt) {
    result.last_message = progress.last_attempt->response_time
                              ? progress.last_attempt->status.message
                              : std::string(kInterruptedAttempt);
  } else {
    result.last_message = failure.error;
  }
  if (!is_full) return result;
  auto& headers = result.headers.emplace();
  for (const core::Header& header : body.request.headers) headers[header.name] = header.value;
  result.has_token = !std::holds_alternative<std::monostate>(body.request.token);
  result.dispatch_deadline = fmt::format("{}s", absl::ToDoubleSeconds(body.dispatch_deadline));
  result.body = absl::Base64Escape(body.request.body);
  return result;
}

responses::Task ExplainDeadLetter(const QueueName& queue, const core::DeadLetter& letter, Time now,
                                  ResponseAccess responses) {
  responses::Task result =
      TaskResponse({queue, letter.task.body->task_id}, {letter.task, {}}, now, responses);
  result.state = "DEAD_LETTER";
  result.end_time = TimeText(letter.end_time);
  result.dead_letter = DeadLetterResponse(queue, letter, /*is_full=*/false, responses);
  result.summary = fmt::format("it is a dead letter after {}; last failure: {}",
                               Counted(letter.task.progress.dispatch_count, "attempt"),
                               FailureOf(letter).Describe(responses));
  return result;
}

responses::Task CompletedTaskResponse(const QueueName& queue, const core::CompletedTask& task) {
  responses::Task result;
  result.name = TaskName{queue, task.task_id}.ToString();
  result.state = "COMPLETED";
  result.method = core::MethodName(task.method);
  result.url = task.url;
  result.create_time = TimeText(task.create_time);
  result.end_time = TimeText(task.end_time);
  result.latency_seconds = absl::ToDoubleSeconds(task.latency);
  result.http_status = task.http_status;
  result.dispatch_count = task.dispatch_count;
  result.attempts.emplace();
  result.summary = fmt::format("it completed with HTTP {} at {}, after {}", task.http_status,
                               TimeText(task.end_time), Counted(task.dispatch_count, "attempt"));
  return result;
}

}  // namespace sluice::admin

// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/ended_task.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "absl/strings/escaping.h"
#include "admin/explain/failure.h"
#include "admin/explain/task.h"
#include "base/counted.h"
#include "base/value_text.h"
#include "core/tasks/flows/queue_options.h"
#include "core/tasks/flows/task_key.h"
#include "dispatch/webhook_signature.h"

namespace sluice::admin {
namespace {

constexpr std::string_view kEndedByNoRetry = "the queue's option --no-retry ended it";

/// A 2xx that gives no result is final too, and no-retry cannot list such a status.
bool IsEndedByNoRetry(bool has_final_status, const std::vector<core::PastAttempt>& failures) {
  return has_final_status && std::ranges::none_of(failures, [](const core::PastAttempt& each) {
           return each.http_status / 100 == 2;
         });
}

/// Says why a task ended without a success.
std::string_view DescribeRemoval(const core::HistoryEntry& entry) {
  if (entry.end == core::TaskEnd::kDeleted) return "it was deleted";
  if (entry.end == core::TaskEnd::kExpired) return "it expired";
  if (IsEndedByNoRetry(entry.has_final_status, entry.failures)) return kEndedByNoRetry;
  if (entry.has_final_status) return "its result could not be published";
  // An entry of an earlier release or cluster format does not say whether no-retry ended the task.
  const bool is_cause_known = !entry.failures.empty() || entry.http_status == 0;
  return is_cause_known ? "it used up its retries" : "the server stopped retrying it";
}

std::string DescribeEnd(const core::HistoryEntry& entry) {
  const std::string time = TimeText(entry.end_time);
  const std::string attempts = Counted(entry.dispatch_count, "attempt");
  if (entry.end == core::TaskEnd::kPurged)
    return fmt::format("a purge removed {} at {}", Counted(entry.purged_count, "task"), time);
  if (entry.end == core::TaskEnd::kDone)
    return fmt::format("it completed with HTTP {} at {}, after {}", entry.http_status, time,
                       attempts);
  const std::string end = fmt::format("{} at {}, after {}", DescribeRemoval(entry), time, attempts);
  if (entry.http_status != 0)
    return fmt::format("{}; last failure: HTTP {}", end, entry.http_status);
  const bool is_timeout =
      entry.code == static_cast<std::int32_t>(absl::StatusCode::kDeadlineExceeded);
  return entry.code == 0
             ? end
             : fmt::format("{}; last failure: {}", end, is_timeout ? "timeout" : "no connection");
}

std::optional<std::string> SentUrlOf(const core::HistoryEntry& entry) {
  if (entry.end != core::TaskEnd::kDone) return LastUrlOf(entry.failures);
  if (entry.is_sent_as_created && entry.body != nullptr) return entry.body->request.url;
  if (entry.sent_url.empty()) return std::nullopt;
  return entry.sent_url;
}

std::optional<std::string> OwnWebhookIdIn(const core::HistoryEntry& entry) {
  if (!entry.own_webhook_id.empty()) return entry.own_webhook_id;
  // An entry of an earlier release has it only in its request.
  return entry.body == nullptr ? std::nullopt : OwnWebhookIdOf(*entry.body);
}

/// Returns nothing if the task was not signed.
std::optional<std::string> DefaultWebhookIdOf(const engine::HistoryRow& row) {
  const core::HistoryEntry& entry = row.entry;
  // An entry of an earlier release says only in its request that it was signed.
  const bool asks_for_signature =
      entry.body != nullptr &&
      core::FindHeader(entry.body->request.headers, kSignHeader) != nullptr;
  if (!entry.is_signed && !asks_for_signature) return std::nullopt;
  return dispatch::DefaultWebhookId(row.queue.ToString(), entry.origin.value_or(core::TaskOrigin{
                                                              entry.task_id, entry.create_time}));
}

}  // namespace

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
  result.key = letter.key.empty() ? core::NamedKeyOf(body.request, {}) : letter.key;
  result.sent_url = LastUrlOf(progress.past);
  result.own_webhook_id = OwnWebhookIdOf(body);
  if (body.origin) result.redriven_from = TaskName{queue, body.origin->task_id}.ToString();
  if (IsEndedByNoRetry(progress.has_final_status, progress.past)) result.no_retry = true;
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
  result.key = result.dead_letter->key;
  result.no_retry = result.dead_letter->no_retry;
  result.summary = fmt::format("it is a dead letter after {}{}; last failure: {}",
                               Counted(letter.task.progress.dispatch_count, "attempt"),
                               result.no_retry ? fmt::format(", because {}", kEndedByNoRetry) : "",
                               FailureOf(letter).Describe(responses));
  return result;
}

responses::Task CompletedTaskResponse(const QueueName& queue, const core::CompletedTask& task) {
  responses::Task result;
  result.name = TaskName{queue, task.task_id}.ToString();
  result.state = "COMPLETED";
  result.method = core::MethodName(task.method);
  result.url = task.url;
  if (task.has_key_url) result.has_key_url = true;
  result.sent_url = task.sent_url.empty() ? task.url : task.sent_url;
  result.create_time = TimeText(task.create_time);
  result.end_time = TimeText(task.end_time);
  result.latency_seconds = absl::ToDoubleSeconds(task.latency);
  result.http_status = task.http_status;
  result.dispatch_count = task.dispatch_count;
  result.summary = DescribeEnd({.end_time = task.end_time,
                                .dispatch_count = task.dispatch_count,
                                .http_status = task.http_status});
  return result;
}

responses::Task FinishedTaskResponse(const engine::HistoryRow& row, bool is_full) {
  const core::HistoryEntry& entry = row.entry;
  responses::Task result;
  result.history_id = std::to_string(row.number);
  result.state = ChoiceNames(kTaskOutcomes)[static_cast<std::size_t>(entry.end)];
  result.summary = DescribeEnd(entry);
  result.end_time = TimeText(entry.end_time);
  result.create_time = *result.end_time;
  result.method = entry.body == nullptr ? "" : core::MethodName(entry.body->request.method);
  result.url = entry.body == nullptr ? "" : entry.body->request.url;
  result.replayable = entry.body != nullptr;
  result.attempts = FailedAttemptsOf(entry.failures, ResponseAccess::kDenied);
  result.sent_url = SentUrlOf(entry);
  if (IsEndedByNoRetry(entry.has_final_status, entry.failures)) result.no_retry = true;
  if (entry.end == core::TaskEnd::kPurged) {
    result.name = row.queue.ToString();
    result.purged_tasks = entry.purged_count;
    return result;
  }
  result.name = TaskName{row.queue, entry.task_id}.ToString();
  result.key = entry.key();
  result.destination = entry.destination;
  if (entry.origin) result.redriven_from = TaskName{row.queue, entry.origin->task_id}.ToString();
  result.create_time = TimeText(entry.create_time);
  result.dispatch_count = entry.dispatch_count;
  if (entry.http_status != 0) result.http_status = entry.http_status;
  if (entry.http_status != 0 || entry.code != 0)
    result.latency_seconds = absl::ToDoubleSeconds(entry.latency);
  result.own_webhook_id = OwnWebhookIdIn(entry);
  result.webhook_id = result.own_webhook_id ? result.own_webhook_id : DefaultWebhookIdOf(row);
  if (!is_full || entry.body == nullptr) return result;
  result.request = {.body = absl::Base64Escape(entry.body->request.body)};
  for (const core::Header& header : entry.body->request.headers)
    result.request->headers[header.name] = header.value;
  return result;
}

}  // namespace sluice::admin

// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/task.h"

#include <nlohmann/json.hpp>

#include "base/value_text.h"

namespace sluice::admin {
namespace {

using Json = nlohmann::json;
using Reason = core::Wait::Reason;

Json AttemptToJson(const core::Attempt& attempt) {
  Json json = {{"schedule_time", TimeText(attempt.schedule_time)},
               {"dispatch_time", TimeText(attempt.dispatch_time)}};
  if (attempt.response_time.has_value()) {
    json["response_time"] = TimeText(*attempt.response_time);
    json["response_status"] = {{"code", attempt.status.code}, {"message", attempt.status.message}};
  }
  return json;
}

}  // namespace

Json PastAttemptToJson(const core::PastAttempt& attempt) {
  const double seconds = absl::ToDoubleSeconds(attempt.end_time - attempt.dispatch_time);
  Json json = {{"dispatch_time", TimeText(attempt.dispatch_time)},
               {"latency_seconds", seconds},
               {"code", attempt.code}};
  if (attempt.http_status != 0) json["http_status"] = attempt.http_status;
  return json;
}

std::string_view NameOf(core::Wait::Reason reason) {
  switch (reason) {
    case Reason::kScheduled:
      return "SCHEDULED";
    case Reason::kBackoff:
      return "BACKOFF";
    case Reason::kQueuePaused:
      return "QUEUE_PAUSED";
    case Reason::kQueueDisabled:
      return "QUEUE_DISABLED";
    case Reason::kRate:
      return "RATE";
    case Reason::kThrottled:
      return "THROTTLED";
    case Reason::kConcurrency:
      return "CONCURRENCY";
    case Reason::kServerCapacity:
      return "SERVER_CAPACITY";
    case Reason::kInFlight:
      return "IN_FLIGHT";
    case Reason::kBehind:
      return "BEHIND";
    case Reason::kLoading:
      return "LOADING";
  }
  return "UNKNOWN";
}

std::string TimeAndDelay(const std::optional<Time>& until, Time now) {
  if (!until.has_value()) return "an unknown time";
  if (*until <= now) return fmt::format("{} (now)", TimeText(*until));
  return fmt::format("{} (in {})", TimeText(*until), absl::FormatDuration(*until - now));
}

std::string DescribeWait(const core::Wait& wait, const std::string& queue, Time now) {
  switch (wait.reason) {
    case Reason::kScheduled:
      return fmt::format("waiting for its schedule time {}", TimeAndDelay(wait.until, now));
    case Reason::kBackoff:
      return fmt::format("its last attempt failed; the next one is due at {}",
                         TimeAndDelay(wait.until, now));
    case Reason::kQueuePaused:
      return fmt::format("{} is paused; dispatching continues when it is resumed", queue);
    case Reason::kQueueDisabled:
      return fmt::format("{} is disabled", queue);
    case Reason::kRate:
      return fmt::format(
          "{} is at its rate limit, max_dispatches_per_second; its next attempt may start at {}",
          queue, TimeAndDelay(wait.until, now));
    case Reason::kThrottled:
      return fmt::format(
          "{} is throttled because its target responded with 429 or 503; its next attempt may "
          "start at {}",
          queue, TimeAndDelay(wait.until, now));
    case Reason::kConcurrency:
      return fmt::format(
          "{} has as many attempts in flight as max_concurrent_dispatches allows; "
          "one of them must finish first",
          queue);
    case Reason::kServerCapacity:
      return "this server has as many attempts in flight as limits.in_flight_max and "
             "limits.in_flight_bytes_max allow; one of them must finish first";
    case Reason::kInFlight:
      return wait.until.has_value() ? fmt::format("an attempt is in flight; its deadline is {}",
                                                  TimeAndDelay(wait.until, now))
                                    : "an attempt is in flight";
    case Reason::kBehind:
      return fmt::format("earlier tasks of {} are ahead of it", queue);
    case Reason::kLoading:
      return "the task is being read from disk";
  }
  return "";
}

Json ExplanationToJson(const TaskName& name, const core::Explanation& explanation, Time now) {
  const core::TaskProgress& progress = explanation.task.progress;
  const std::string queue = name.queue.ToString();
  Json json = {{"name", name.ToString()},
               {"now", TimeText(now)},
               {"schedule_time", TimeText(progress.schedule_time)},
               {"dispatch_count", progress.dispatch_count},
               {"response_count", progress.response_count},
               {"waits", Json::array()}};
  if (explanation.task.body != nullptr) {
    json["create_time"] = TimeText(explanation.task.body->create_time);
    json["dispatch_deadline"] = DurationText(explanation.task.body->dispatch_deadline);
  }
  if (progress.first_dispatch_time.has_value()) {
    json["first_dispatch_time"] = TimeText(*progress.first_dispatch_time);
  }
  if (progress.last_attempt.has_value()) {
    json["last_attempt"] = AttemptToJson(*progress.last_attempt);
  }
  for (const core::Wait& wait : explanation.waits) {
    Json entry = {{"reason", NameOf(wait.reason)}, {"text", DescribeWait(wait, queue, now)}};
    if (wait.until.has_value()) entry["until"] = TimeText(*wait.until);
    json["waits"].push_back(std::move(entry));
  }
  json["summary"] = explanation.waits.empty()
                        ? std::string("nothing blocks the task; it is about to be dispatched")
                        : DescribeWait(explanation.waits.front(), queue, now);
  return json;
}

}  // namespace sluice::admin

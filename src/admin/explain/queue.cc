// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/queue.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "admin/explain/failure.h"
#include "admin/explain/key.h"
#include "admin/explain/queue_status.h"
#include "admin/explain/task.h"
#include "base/counted.h"
#include "base/dropped_dead_letters.h"
#include "base/google_phrases.h"
#include "base/message_names.h"
#include "base/value_text.h"
#include "config/queue_settings.h"
#include "core/tasks/flows/queue_options.h"
#include "engine/space/space_holders.h"

namespace sluice::admin {
namespace {

using Reason = core::Wait::Reason;

// Tokens that accrued within this time are about to be used: they do not end the rate limit.
constexpr double kDispatchLagSeconds = 0.05;
// In the order of core::KeyTrouble.
constexpr std::string_view kKeyTroubles = "BLOCKED|ERRORS|UNRESPONSIVE|PAUSED";

/// When the queue has a token; nothing while its target stops it.
std::optional<Time> NextToken(const core::QueueStats& stats, Time now) {
  if (stats.effective_rate <= 0) return std::nullopt;
  return now + absl::Seconds(std::max(0.0, 1 - stats.tokens) / stats.effective_rate);
}

/// The reasons why due tasks wait.
std::vector<core::Wait> WaitsOfDueTasks(const core::QueueConfig& config,
                                        const core::QueueStats& stats, Time now) {
  std::vector<core::Wait> waits;
  if (stats.paused_for_disk_until || stats.is_stopped_for_disk)
    waits.push_back({Reason::kDiskSlowdown, stats.paused_for_disk_until});
  const bool is_throttled = stats.effective_rate < config.rate.max_dispatches_per_second;
  const double tokens_at_limit = std::clamp<double>(config.rate.max_burst_size, 1,
                                                    1 + stats.effective_rate * kDispatchLagSeconds);
  if (stats.effective_rate <= 0 || stats.tokens < (is_throttled ? 1 : tokens_at_limit)) {
    waits.push_back({is_throttled ? Reason::kThrottled : Reason::kRate, NextToken(stats, now)});
  }
  if (stats.in_flight >= config.rate.max_concurrent_dispatches) {
    waits.push_back({Reason::kConcurrency, std::nullopt, stats.in_flight_of_ended_tasks});
  }
  if (stats.lacks_server_capacity) {
    waits.push_back({Reason::kServerCapacity, std::nullopt, stats.server_in_flight_of_ended_tasks,
                     stats.is_capacity_memory});
  }
  return waits;
}

std::string DescribeThrottle(const core::Queue& queue, const core::QueueStats& stats) {
  if (stats.keys.are_all_throttled)
    return "all of its active keys are throttled, because their receivers are overloaded or "
           "failing";
  if (stats.effective_rate <= 0) {
    return fmt::format(
        "it is throttled and sends nothing until the delay that its target asked for (Retry-After) "
        "has passed; {}",
        kThrottleAdvice);
  }
  return fmt::format(
      "it is throttled to {:.1f} of {:.1f} attempts per second until more attempts succeed, "
      "because its target responded with 429 or 503 or failed most attempts; {}",
      stats.effective_rate, queue.config.rate.max_dispatches_per_second, kThrottleAdvice);
}

responses::Reason WithBrief(responses::Reason reason, std::string brief) {
  reason.brief = std::move(brief);
  return reason;
}

std::string BriefOfThrottle(const core::QueueStats& stats) {
  if (stats.keys.are_all_throttled)
    return "all active keys have slowed down, because their receivers are overloaded or failing";
  if (stats.effective_rate <= 0)
    return "the target has asked for a break, so nothing is sent until its Retry-After has passed";
  return fmt::format(
      "the queue has slowed down to {:.1f} attempts per second, and speeds up as attempts succeed",
      stats.effective_rate);
}

responses::Reason ThrottleReason(const core::Queue& queue, const core::QueueStats& stats,
                                 const std::optional<Time>& until) {
  return WithBrief(MakeReason(NameOf(Reason::kThrottled), DescribeThrottle(queue, stats), until),
                   BriefOfThrottle(stats));
}

core::Wait ResultsWait(const core::QueueStats& stats) {
  return {.reason = Reason::kResults, .until = {}, .cause = stats.results_wait};
}

std::vector<responses::Reason> WaitsOfQueue(const core::Queue& queue, const core::QueueStats& stats,
                                            Time now) {
  std::vector<responses::Reason> waits;
  const std::string name = queue.name.ToString();
  const auto add = [&](const core::Wait& wait) {
    waits.push_back(wait.reason == Reason::kThrottled ? ThrottleReason(queue, stats, wait.until)
                                                      : ReasonOf(wait, name, now));
  };
  if (stats.is_held) add({Reason::kHeld, std::nullopt});
  if (queue.state == core::QueueState::kPaused) add({Reason::kQueuePaused, std::nullopt});
  if (queue.state == core::QueueState::kDisabled) add({Reason::kQueueDisabled, std::nullopt});
  if (stats.task_count > 0 && !stats.results_wait.empty()) add(ResultsWait(stats));
  if (stats.task_count == 0) {
    waits.push_back(WithBrief(MakeReason("NO_TASKS", "it has no tasks"), "no task is waiting"));
  } else if (stats.task_count <=
             static_cast<std::uint64_t>(stats.in_flight - stats.in_flight_of_ended_tasks)) {
    waits.push_back(
        WithBrief(MakeReason(NameOf(Reason::kInFlight), "all of its tasks are in flight"),
                  "all tasks are in flight"));
  } else if (stats.next_schedule_time && *stats.next_schedule_time > now) {
    waits.push_back(MakeReason(
        NameOf(Reason::kScheduled),
        fmt::format("its next task is due at {}", TimeAndDelay(stats.next_schedule_time, now)),
        stats.next_schedule_time));
    waits.back().brief = "no task is due yet";
  } else {
    for (const core::Wait& wait : WaitsOfDueTasks(queue.config, stats, now)) add(wait);
  }
  return waits;
}

responses::QueueFailure QueueFailureOf(const core::QueueFailure& failure,
                                       ResponseAccess responses) {
  responses::QueueFailure result;
  result.task = failure.task_id;
  if (!failure.key.empty()) result.key = failure.key;
  result.time = TimeText(failure.attempt.end_time);
  result.message = failure.message;
  result.text = FailureOf(failure).Describe(responses);
  if (failure.attempt.http_status != 0) result.http_status = failure.attempt.http_status;
  result.response = TargetResponseOf(failure.attempt.response, responses);
  return result;
}

void AddSlotWarnings(const core::QueueStats& stats, responses::Queue* queue) {
  if (stats.in_flight_of_ended_tasks > 0) {
    queue->warnings.push_back(
        MakeReason("ORPHANED_ATTEMPTS",
                   fmt::format("requests of purged or deleted tasks are still in flight and hold "
                               "{} of the concurrency limit; `sluice queues purge "
                               "--cancel-attempts` aborts them, and also deletes all waiting tasks",
                               Counted(stats.in_flight_of_ended_tasks, "slot"))));
    queue->warnings.back().brief =
        "requests of deleted tasks are still in flight, and count toward the concurrency limit";
  }
  if (stats.is_stalled) {
    queue->warnings.push_back(MakeReason(
        "STALLED", fmt::format("tasks are waiting for slow attempts to finish ({}); an attempt "
                               "stays open until the body of its response has ended, so speed up "
                               "the receiver or set a shorter dispatch deadline",
                               DescribeOpenAttempts(stats.in_flight, stats.in_flight_age))));
    queue->warnings.back().brief =
        "due tasks are waiting, because earlier requests have not returned";
  }
}

/// Lists the keys that are held back most, and adds the reason of the first to those of the queue.
void AddLimitedKeys(const core::KeyStats& keys, Time now, responses::Queue* queue) {
  if (keys.count == 0) return;
  queue->key_count = keys.count;
  auto& limited = queue->limited_keys.emplace();
  for (const core::KeyStatus& key : keys.most_limited)
    limited.push_back(KeyResponse(key, queue->name, now));
  if (limited.empty() || limited.front().waits.empty() ||
      queue->state != config::StateName(core::QueueState::kRunning))
    return;
  responses::Reason reason = limited.front().waits.front();
  if (keys.limited > 1)
    reason.text += fmt::format("; at least {} keys are held back", keys.limited);
  (queue->waits.empty() ? queue->waits : queue->warnings).push_back(std::move(reason));
}

void AddFailingKeys(const core::KeyStats& keys, responses::Queue* queue) {
  if (keys.failing == 0) return;
  queue->failing_key_count = keys.failing;
  queue->failing_keys.emplace();
  for (const auto& [key, health] : keys.some_failing) queue->failing_keys->push_back(key);
  queue->warnings.insert(queue->warnings.begin(),
                         WithBrief(MakeReason("KEYS_FAILING", DescribeFailingKeys(keys)),
                                   "every attempt has failed for ten minutes or more"));
}

void AddTroubledKeys(const core::KeyStats& keys, responses::Queue* queue) {
  if (keys.troubled == 0) return;
  queue->troubled_key_count = keys.troubled;
  auto& listed = queue->troubled_keys.emplace();
  for (const auto& [trouble, key] : keys.some_troubled) {
    const auto index = static_cast<std::size_t>(trouble);
    listed.push_back({key, std::string(ChoiceNames(kKeyTroubles)[index])});
  }
}

responses::Reason FullDiskWarning(const core::QueueStats& stats, std::string_view holders) {
  return WithBrief(
      MakeReason("DISK_FULL",
                 fmt::format(
                     "the server's disk is full, so it refuses new tasks; this queue has {} "
                     "and {} ({} MiB), which `sluice tasks dead-letters delete` removes{}{}",
                     Counted(stats.task_count, "task"),
                     Counted(stats.dead_letter_count, "dead letter"), stats.dead_letter_bytes >> 20,
                     holders.empty() ? "" : "; the largest holders of space are ", holders)),
      "the server's disk is full, so it refuses new tasks");
}

responses::Reason WaitingForDiskWarning() {
  return WithBrief(
      MakeReason(NameOf(Reason::kDiskSpace),
                 "the server's disk is full, so tasks that have failed permanently or have expired "
                 "stay in the queue; they become dead letters after you free some space"),
      "failed or expired tasks are waiting for disk space to become dead letters");
}

bool IsThrottleWait(const responses::Reason& wait) { return wait.reason == "THROTTLED"; }

std::string SummaryOfQueue(const responses::Queue& queue, QueueStatus status,
                           const core::QueueStats& stats) {
  const core::ActivityStats& activity = stats.activity;
  std::vector<std::string> parts;
  if (stats.keys.failing > 0) parts.push_back(DescribeFailingKeys(stats.keys));
  const std::string failure = queue.last_failure ? queue.last_failure->text : "";
  if (status == QueueStatus::kFailing && stats.keys.failing == 0) {
    parts.push_back(activity.recent_attempts == 1
                        ? fmt::format("its last attempt failed ({})", failure)
                        : fmt::format("{} of its last {} attempts failed ({})",
                                      activity.recent_failures, activity.recent_attempts, failure));
  }
  if (!queue.waits.empty()) parts.push_back(queue.waits.front().text);
  if (status != QueueStatus::kPaused && !queue.warnings.empty()) {
    parts.push_back(queue.warnings.front().text);
  }
  if (status == QueueStatus::kThrottled && !failure.empty()) {
    parts.push_back("last failure: " + failure);
  }
  if (parts.empty()) {
    return "nothing blocks it; its next task is about to be dispatched";
  }
  return fmt::format("{}", fmt::join(parts, "; "));
}

/// Returns the name of the queue's events topic if that topic does not exist, and an empty name
/// otherwise. The topic is always on the queue's shard.
env::Task<std::string> FindMissingEventsTopic(Steps& steps, const core::Queue& queue) {
  const StatusOr<TopicName> topic = TopicName::Parse(
      core::TopicsIn(queue.name.location.project, queue.config.targets.http().headers).events);
  if (!topic.ok()) co_return "";
  const engine::Reply reply = co_await steps.Run(engine::GetTopic{*topic});
  co_return absl::IsNotFound(reply.status()) ? topic->ToString() : "";
}

}  // namespace

responses::Queue QueueResponse(const core::Queue& queue, const core::QueueStats& stats, Time now,
                               ResponseAccess responses, std::string_view missing_events_topic) {
  const QueueStatus status = StatusOfQueue(queue.state, stats, now);
  responses::Queue result;
  result.name = queue.name.ToString();
  result.state = config::StateName(queue.state);
  result.status = NameOf(status);
  result.now = TimeText(now);
  result.waits = WaitsOfQueue(queue, stats, now);
  result.tasks = stats.task_count;
  result.in_flight = stats.in_flight;
  result.max_dispatches_per_second = queue.config.rate.max_dispatches_per_second;
  result.max_concurrent_dispatches = queue.config.rate.max_concurrent_dispatches;
  result.configured_rate = queue.config.rate.max_dispatches_per_second;
  result.effective_rate = stats.effective_rate;
  result.executed_last_minute = stats.executed_last_minute;
  result.dead_letters = stats.dead_letter_count;
  result.recent_attempts = stats.activity.recent_attempts;
  result.recent_failures = stats.activity.recent_failures;
  if (!stats.user_agent.empty()) result.user_agent = stats.user_agent;
  if (stats.next_schedule_time) {
    result.next_schedule_time = TimeText(*stats.next_schedule_time);
  }
  if (stats.activity.last_failure != nullptr) {
    result.last_failure = QueueFailureOf(*stats.activity.last_failure, responses);
  }
  if (stats.task_count == 0 && !stats.results_wait.empty())
    result.warnings.push_back(ReasonOf(ResultsWait(stats), result.name, now));
  if (stats.waits_for_disk) result.warnings.push_back(WaitingForDiskWarning());
  AddSlotWarnings(stats, &result);
  AddLimitedKeys(stats.keys, now, &result);
  if (IsThrottled(stats) &&
      std::none_of(result.waits.begin(), result.waits.end(), IsThrottleWait)) {
    result.warnings.push_back(ThrottleReason(queue, stats, std::nullopt));
  }
  if (!missing_events_topic.empty()) {
    result.warnings.push_back(MakeReason(
        "EVENTS_TOPIC_MISSING",
        fmt::format("its events topic {} does not exist, so events are dropped until you create it",
                    missing_events_topic)));
  }
  result.summary = SummaryOfQueue(result, status, stats);
  AddFailingKeys(stats.keys, &result);
  AddTroubledKeys(stats.keys, &result);
  if (const std::uint64_t dropped = stats.activity.dead_letters_dropped; dropped > 0) {
    result.warnings.push_back(
        WithBrief(MakeReason("DEAD_LETTERS_DROPPED", DescribeDroppedDeadLetters(dropped)),
                  fmt::format("a limit has dropped {}", Counted(dropped, "dead letter"))));
  }
  return result;
}

AsyncResponse ExplainQueue(Steps& steps, QueueName name, ResponseAccess responses, DiskState disk,
                           HeaderLines header_lines) {
  const Replies replies = co_await steps.RunAll(
      Commands(engine::GetQueue{name}, engine::CollectStats{std::vector<QueueName>{name}}));
  for (const engine::Reply& reply : replies) SLUICE_CO_RETURN_IF_ERROR(reply.status());
  const auto& queue = std::get<core::Queue>(*replies[0]);
  const auto& stats = std::get<std::vector<engine::NamedStats>>(*replies[1]);
  // The queue was deleted between the two commands.
  if (stats.empty())
    co_return NotFound("{}: {}", google_phrase::kQueueMissing, queue.name.ToString());
  const Time now = steps.now();
  const std::string missing_topic = co_await FindMissingEventsTopic(steps, queue);
  responses::Queue result =
      QueueResponse(queue, stats.front().stats, now, responses, missing_topic);
  result.header_lines = std::move(header_lines);
  if (disk != DiskState::kHasRoom) {
    const std::string holders =
        disk == DiskState::kFullWithHolders
            ? engine::DescribeSpaceHolders(steps.engine().Metrics().space.holders)
            : "";
    result.warnings.push_back(FullDiskWarning(stats.front().stats, holders));
  }
  co_return OkResponse(result);
}

}  // namespace sluice::admin

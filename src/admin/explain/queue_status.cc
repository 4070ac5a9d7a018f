// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/queue_status.h"

#include "core/tasks/state/activity.h"

namespace sluice::admin {
namespace {

bool HasCurrentFailure(const core::QueueStats& stats, Time now) {
  if (stats.activity.last_failure == nullptr) return false;
  return now - stats.activity.last_failure->attempt.end_time <
         (stats.task_count > 0 ? kFailureCountsWithTasksFor : kFailureCountsFor);
}

/// The last attempts of any batch are the retries of its failing tasks, however few these are.
bool HasEndedWell(const core::QueueStats& stats) {
  const core::ActivityStats& activity = stats.activity;
  return stats.task_count == 0 && activity.succeeded > 0 &&
         activity.exhausted <= kFewExhaustedMax &&
         activity.exhausted * kSuccessesPerExhaustedMin <= activity.succeeded;
}

bool AsksToSlowDown(const core::QueueFailure& failure) {
  return failure.attempt.http_status == 429 || failure.attempt.http_status == 503;
}

}  // namespace

bool IsThrottled(const core::QueueStats& stats) {
  return stats.effective_rate < stats.configured_rate || stats.keys.are_all_throttled;
}

QueueStatus StatusOfQueue(core::QueueState state, const core::QueueStats& stats, Time now) {
  if (state != core::QueueState::kRunning || stats.is_held) return QueueStatus::kPaused;
  if (stats.task_count > 0 && !stats.results_wait.empty()) return QueueStatus::kStalled;
  if (stats.keys.failing > 0) return QueueStatus::kFailing;
  const core::ActivityStats& activity = stats.activity;
  const bool is_throttled = IsThrottled(stats);
  if (HasCurrentFailure(stats, now) && !HasEndedWell(stats)) {
    const bool is_overloaded =
        (is_throttled || stats.keys.throttled > 0) && AsksToSlowDown(*activity.last_failure);
    const bool is_mostly_failing = activity.recent_failures * 2 > activity.recent_attempts;
    if (is_mostly_failing && !is_overloaded) return QueueStatus::kFailing;
    if (is_throttled) return QueueStatus::kThrottled;
  }
  if (stats.is_stalled || stats.paused_for_disk_until || stats.is_stopped_for_disk ||
      (stats.lacks_server_capacity && stats.in_flight == 0))
    return QueueStatus::kStalled;
  // Only successes raise the rate, so an idle queue keeps its throttle, which then delays nothing.
  const bool has_due_tasks = stats.task_count > 0 &&
                             (stats.in_flight > 0 || stats.next_schedule_time.value_or(now) <= now);
  return is_throttled && has_due_tasks ? QueueStatus::kThrottled : QueueStatus::kHealthy;
}

QueueStatus StatusOfSubscription(const core::SubscriptionTroubles& troubles) {
  if (troubles.is_detached) return QueueStatus::kPaused;
  if (troubles.has_failing_message || troubles.are_pushes_failing || troubles.is_damaged ||
      troubles.makes_dead_letters)
    return QueueStatus::kFailing;
  if (troubles.is_topic_deleted) return QueueStatus::kNoTopic;
  return troubles.is_at_limit ? QueueStatus::kThrottled : QueueStatus::kHealthy;
}

std::string_view NameOf(QueueStatus status) {
  switch (status) {
    case QueueStatus::kHealthy:
      return "HEALTHY";
    case QueueStatus::kThrottled:
      return "THROTTLED";
    case QueueStatus::kFailing:
      return "FAILING";
    case QueueStatus::kStalled:
      return "STALLED";
    case QueueStatus::kPaused:
      return "PAUSED";
    case QueueStatus::kNoTopic:
      return "NO_TOPIC";
  }
  return "UNKNOWN";
}

}  // namespace sluice::admin

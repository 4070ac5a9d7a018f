// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/state/activity.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace sluice::core {

void QueueActivity::GaveUp(bool is_expired, Time now) {
  if (!is_expired) ++stats_.exhausted;
  (is_expired ? stats_.expired_redrives : stats_.exhausted_redrives).Lost(now);
}

void QueueActivity::Redriven(bool was_expired, Time end_time) {
  (was_expired ? stats_.expired_redrives : stats_.exhausted_redrives).Redriven(end_time);
}

void QueueActivity::Succeeded(const Task& task, std::string_view key, std::string_view url,
                              std::string_view sent_url, std::int32_t http_status,
                              Time dispatch_time, Time now) {
  const std::size_t slot = stats_.succeeded++ % kCompletedTasksMax;
  stats_.latency_total += now - dispatch_time;
  failure_bits_ <<= 1;
  if (slot == completed_.size()) completed_.emplace_back();
  CompletedTask& completed = completed_[slot];
  const TaskBody& body = *task.body;
  completed.task_id = body.task_id;
  completed.method = body.request.method;
  completed.url = url.substr(0, kCompletedUrlBytesMax);
  completed.sent_url = sent_url == url ? "" : sent_url.substr(0, kCompletedUrlBytesMax);
  completed.has_key_url = url != body.request.url;
  completed.key = key;
  completed.create_time = body.create_time;
  completed.end_time = now;
  completed.latency = now - dispatch_time;
  completed.dispatch_count = task.progress.dispatch_count;
  completed.http_status = http_status;
}

void QueueActivity::Failed(QueueFailure failure) {
  ++stats_.failed;
  stats_.latency_total += failure.attempt.end_time - failure.attempt.dispatch_time;
  failure_bits_ = (failure_bits_ << 1) | 1;
  stats_.last_failure = std::make_shared<const QueueFailure>(std::move(failure));
}

void QueueActivity::Forget(std::string_view key) {
  if (stats_.last_failure != nullptr && stats_.last_failure->key == key)
    stats_.last_failure = nullptr;
  for (CompletedTask& task : completed_) {
    if (task.key == key) task = {};
  }
}

void QueueActivity::ForgetTask(std::string_view task_id) {
  if (stats_.last_failure != nullptr && stats_.last_failure->task_id == task_id)
    stats_.last_failure = nullptr;
  for (CompletedTask& task : completed_) {
    if (task.task_id == task_id) task = {};
  }
}

ActivityStats QueueActivity::stats() const {
  ActivityStats stats = stats_;
  stats.recent_attempts = static_cast<std::int32_t>(
      std::min<std::uint64_t>(stats.succeeded + stats.failed, kRecentAttemptsMax));
  stats.recent_failures = std::popcount(failure_bits_ & ((1U << kRecentAttemptsMax) - 1));
  return stats;
}

std::vector<CompletedTask> QueueActivity::Completed() const {
  std::vector<CompletedTask> latest_first;
  latest_first.reserve(completed_.size());
  for (std::size_t age = 1; age <= completed_.size(); ++age) {
    const CompletedTask& task = completed_[(stats_.succeeded - age) % kCompletedTasksMax];
    if (!task.task_id.empty()) latest_first.push_back(task);
  }
  return latest_first;
}

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/testing/task_model.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "sluice/status.h"

namespace sluice::core::testing {

namespace {

bool Is2xx(const AttemptOutcome& outcome) {
  return outcome.kind == AttemptOutcome::Kind::kResponse && outcome.http_status / 100 == 2;
}

// The tolerance for rounding to microseconds and doubles.
constexpr double kTokenSlack = 1e-6;

std::string Name(const ModelTask& task) {
  return fmt::format("task {} ({})", task.id, task.sequence);
}

/// In seconds and floating point.
double IntervalSeconds(const RetryConfig& retry, std::int64_t failures) {
  const double min = absl::ToDoubleSeconds(retry.min_backoff);
  const double max = absl::ToDoubleSeconds(retry.max_backoff);
  const auto n = static_cast<double>(failures);
  const double doublings = retry.max_doublings;
  const double interval = n - 1 <= doublings ? min * std::pow(2, n - 1)
                                             : min * std::pow(2, doublings) * (n - doublings);
  return std::min(max, interval);
}

}  // namespace

void TaskModel::ReportError(std::string text) {
  if (error_.empty()) error_ = std::move(text);
}

ModelQueue* TaskModel::Find(Incarnation incarnation) {
  for (auto& [id, queue] : queues_) {
    if (queue.incarnation == incarnation) return &queue;
  }
  return nullptr;
}

std::size_t TaskModel::live_count() const {
  std::size_t count = 0;
  for (const auto& [id, queue] : queues_) count += queue.live.size();
  return count;
}

double ModelQueue::Rate() const {
  const double configured = config.rate.max_dispatches_per_second;
  return std::max(configured * share, std::min(configured, 0.1));
}

void TaskModel::UpdateThrottle(ModelQueue& queue, bool is_retry, const AttemptOutcome& outcome,
                               Time now) {
  Refill(queue, now);
  const bool is_response = outcome.kind == AttemptOutcome::Kind::kResponse;
  const bool is_overloaded =
      is_response && (outcome.http_status == 429 || outcome.http_status == 503);
  const bool has_retry_after = is_overloaded && outcome.retry_after > absl::ZeroDuration();
  if (!Is2xx(outcome) && is_retry && !has_retry_after && queue.receiver.has_few_failures()) return;
  const bool is_frequent = queue.overloads.CountAndDetectOverload(is_overloaded, now);
  if (!is_response) return;
  if (Is2xx(outcome) && queue.share < 1 &&
      now >= std::max(queue.halved_at, queue.raised_at) + absl::Seconds(1)) {
    queue.restored_at = std::min(queue.restored_at, now + absl::Seconds(45));
    queue.share = now >= queue.restored_at ? 1 : std::min(1.0, queue.share + 0.05);
    queue.raised_at = now;
  }
  if (is_frequent || has_retry_after) {
    queue.stopped_until = std::max(queue.stopped_until, now + outcome.retry_after);
    if (now >= queue.halved_at + absl::Seconds(1)) {
      const double configured = queue.config.rate.max_dispatches_per_second;
      const double rate = std::max(queue.Rate() / 2, std::min(configured, 0.1));
      queue.share = std::min(1.0, rate / configured);
      queue.halved_at = now;
      queue.restored_at = absl::InfiniteFuture();
    }
  }
  queue.tokens = std::min<double>(queue.tokens, queue.Burst());
}

void TaskModel::Refill(ModelQueue& queue, Time now) {
  queue.tokens += absl::ToDoubleSeconds(now - queue.tokens_time) * queue.Rate();
  queue.tokens = std::min<double>(queue.tokens, queue.Burst());
  queue.tokens_time = now;
}

bool TaskModel::IsExhausted(const RetryConfig& retry, const ModelTask& task, Time now) {
  if (task.dispatch_count == 0) return false;
  const bool has_attempts = retry.max_attempts != -1;
  const bool has_duration = retry.max_retry_duration != absl::ZeroDuration();
  if (!has_attempts && !has_duration) return false;
  return (!has_attempts || task.dispatch_count >= retry.max_attempts) &&
         (!has_duration || now - *task.first_dispatch_time >= retry.max_retry_duration);
}

void TaskModel::QueueCreated(const std::string& id, const Queue& queue, Time now) {
  ModelQueue& created = queues_[id];
  created = ModelQueue{.incarnation = queue.incarnation, .config = queue.config};
  created.tokens = queue.config.rate.max_burst_size;
  created.tokens_time = now;
}

void TaskModel::QueueUpdated(const std::string& id, const Queue& queue, Time now) {
  ModelQueue& updated = queues_.at(id);
  Refill(updated, now);
  updated.config = queue.config;
  Refill(updated, now);
}

void TaskModel::QueueDeleted(const std::string& id) {
  const ModelQueue& queue = queues_.at(id);
  if (!queue.live.empty()) ExpectEnd(0, TaskEnd::kQueueDeleted);
  queues_.erase(id);
}

void TaskModel::QueuePaused(const std::string& id) { queues_.at(id).is_paused = true; }

void TaskModel::QueueResumed(const std::string& id, Time now) {
  ModelQueue& queue = queues_.at(id);
  Refill(queue, now);
  queue.is_paused = false;
  queue.share = 1;
  queue.halved_at = queue.raised_at = queue.stopped_until = absl::InfinitePast();
  queue.overloads = {};
}

void TaskModel::QueuePurged(const std::string& id, const Queue& queue) {
  ModelQueue& purged = queues_.at(id);
  purged.purge_time = queue.purge_time;
  purged.purged.merge(purged.live);
  purged.live.clear();
}

void TaskModel::DeadLetterDeleted(const std::string& id, const TaskBody& task) {
  if (limits_.compatibility.is_strict()) return;
  std::erase_if(queues_.at(id).reserved,
                [&task](const auto& each) { return each.second.owner == task.sequence; });
}

bool TaskModel::IsNameFree(const std::string& id, const std::string& task_id, Time now) const {
  const ModelQueue& queue = queues_.at(id);
  for (const auto* tasks : {&queue.live, &queue.purged}) {
    if (tasks == &queue.purged && !limits_.compatibility.is_strict()) continue;
    for (const auto& [sequence, task] : *tasks) {
      if (task.id == task_id) return false;
    }
  }
  const auto it = queue.reserved.find(task_id);
  return it == queue.reserved.end() || it->second.until <= now;
}

void TaskModel::TaskCreated(const std::string& id, const NewTask& request, const Task& task,
                            Time now) {
  ModelQueue& queue = queues_.at(id);
  const Sequence sequence = task.body->sequence;
  for (const auto& [other_id, other] : queues_) {
    if (!other.live.empty() && other.live.rbegin()->first >= sequence) {
      ReportError("sequences do not grow");
    }
  }
  for (const auto& [other_sequence, other] : queue.live) {
    if (other.id == task.body->task_id) ReportError("two live tasks of one name: " + other.id);
  }
  queue_of_task_[sequence] = queue.incarnation;
  ModelTask& created = queue.live[sequence];
  created.sequence = sequence;
  created.id = task.body->task_id;
  created.is_named = !request.task_id.empty();
  created.create_time = now;
  created.schedule_time = std::max(now, request.schedule_time.value_or(now));
  if (request.retry) {
    const RetryPatch& own = *request.retry;
    const RetryConfig& unset = queue.config.retry;
    created.retry =
        RetryConfig{.max_attempts = own.max_attempts.value_or(unset.max_attempts),
                    .max_retry_duration = own.max_retry_duration.value_or(unset.max_retry_duration),
                    .min_backoff = own.min_backoff.value_or(unset.min_backoff),
                    .max_backoff = own.max_backoff.value_or(unset.max_backoff),
                    .max_doublings = own.max_doublings.value_or(unset.max_doublings)};
  }
  queue.reserved.erase(created.id);
  TaskFound(created, task);
}

const ModelTask* TaskModel::Find(const std::string& id, const std::string& task_id,
                                 Time now) const {
  const ModelQueue& queue = queues_.at(id);
  for (const auto& [sequence, task] : queue.live) {
    if (task.id == task_id) return queue.IsExpired(task, now) ? nullptr : &task;
  }
  return nullptr;
}

void TaskModel::TaskFound(const ModelTask& expected, const Task& task) {
  const TaskProgress& progress = task.progress;
  if (task.body->sequence != expected.sequence || task.body->task_id != expected.id) {
    ReportError(fmt::format("{}: another task was found", Name(expected)));
  }
  if (progress.schedule_time != expected.schedule_time) {
    ReportError(fmt::format("{}: scheduled for {}, expected {}", Name(expected),
                            ToMicros(progress.schedule_time), ToMicros(expected.schedule_time)));
  }
  if (progress.dispatch_count != expected.dispatch_count ||
      progress.response_count != expected.response_count ||
      progress.execution_count != expected.execution_count ||
      progress.previous_response != expected.previous_response) {
    ReportError(fmt::format("{}: its counters are wrong", Name(expected)));
  }
  if (progress.first_dispatch_time != expected.first_dispatch_time) {
    ReportError(fmt::format("{}: its first dispatch is wrong", Name(expected)));
  }
}

void TaskModel::Ended(const TaskEnded& ended, Time now) {
  const auto expected = expected_ends_.find(ended.sequence);
  const bool is_expected = expected != expected_ends_.end();
  if (is_expected && expected->second != ended.end) {
    ReportError(fmt::format("task {} ended in the wrong way", ended.sequence));
  }
  if (is_expected) expected_ends_.erase(expected);
  if (ended.sequence == 0) {
    if (!is_expected) ReportError("a queue ended that nobody deleted");
    return;
  }
  if (!ended_.emplace(ended.sequence, ended.end).second) {
    ReportError(fmt::format("task {} ended twice", ended.sequence));
    return;
  }
  ModelQueue* queue = Find(ended.queue);
  if (queue == nullptr) {
    ReportError(fmt::format("task {} ended in a queue that is gone", ended.sequence));
    return;
  }
  auto& tasks = ended.end == TaskEnd::kPurged ? queue->purged : queue->live;
  const auto it = tasks.find(ended.sequence);
  if (it == tasks.end()) {
    ReportError(fmt::format("task {} ended and does not live", ended.sequence));
    return;
  }
  const ModelTask& task = it->second;
  Time reserved_from = now;
  switch (ended.end) {
    case TaskEnd::kExpired:
      if (!queue->IsExpired(task, now)) ReportError(Name(task) + " expired too early");
      break;
    case TaskEnd::kExhausted:
      if (!is_expected && (task.open_attempts > 0 || task.schedule_time > now)) {
        ReportError(Name(task) + " was exhausted while it waits");
      }
      if (!IsExhausted(queue->RetryOf(task), task, is_expected ? now : task.last_attempt_time)) {
        ReportError(Name(task) + " was exhausted too early");
      }
      break;
    case TaskEnd::kPurged:
      reserved_from = *queue->purge_time;
      break;
    case TaskEnd::kDone:
    case TaskEnd::kDeleted:
      if (!is_expected) ReportError(Name(task) + " ended without a reason");
      break;
    case TaskEnd::kQueueDeleted:
      ReportError("a single task ended with its queue");
      break;
  }
  const bool frees_name = ended.end == TaskEnd::kPurged && !limits_.compatibility.is_strict();
  if (task.is_named && !frees_name)
    queue->reserved[task.id] = {reserved_from + queue->config.tombstone_ttl, task.sequence};
  tasks.erase(it);
}

void TaskModel::CheckNothingExpected() {
  if (!expected_ends_.empty()) {
    ReportError(fmt::format("task {} did not end", expected_ends_.begin()->first));
  }
  expected_ends_.clear();
}

void TaskModel::Started(const StartAttempt& attempt, bool is_forced, Time now) {
  const Task& sent = attempt.task;
  const auto found = queues_.find(attempt.queue.queue_id);
  if (found == queues_.end() || !found->second.live.contains(sent.body->sequence)) {
    ReportError(fmt::format("task {} was sent and does not live", sent.body->sequence));
    return;
  }
  ModelQueue& queue = found->second;
  ModelTask& task = queue.live.at(sent.body->sequence);
  Refill(queue, now);
  if (queue.IsExpired(task, now)) ReportError(Name(task) + " was sent after it expired");
  if (is_forced) {
    task.schedule_time = now;
  } else {
    if (queue.is_paused) ReportError(Name(task) + " was sent from a paused queue");
    if (task.open_attempts > 0) ReportError(Name(task) + " was sent twice at a time");
    if (task.schedule_time > now) ReportError(Name(task) + " was sent too early");
    if (IsExhausted(queue.RetryOf(task), task, task.last_attempt_time)) {
      ReportError(Name(task) + " was sent after its last attempt");
    }
    if (queue.tokens < 1 - kTokenSlack) ReportError(Name(task) + " was sent without a token");
    if (queue.stopped_until > now)
      ReportError(Name(task) + " was sent to a target that said later");
    queue.tokens -= 1;
    if (queue.open_attempts >= queue.config.rate.max_concurrent_dispatches) {
      ReportError(Name(task) + " was sent beyond the queue's concurrency");
    }
    if (open_attempts_ >= limits_.in_flight_max) {
      ReportError(Name(task) + " was sent beyond the server's capacity");
    }
    for (const auto& [sequence, other] : queue.live) {
      if (other.open_attempts > 0) continue;
      if (std::pair(other.schedule_time, sequence) < std::pair(task.schedule_time, task.sequence)) {
        ReportError(fmt::format("{} was sent before {}", Name(task), Name(other)));
      }
    }
  }
  // The outcome was lost in a crash.
  if (task.is_latest_open && task.open_attempts == 0) task.previous_response = 0;
  task.is_latest_open = true;
  task.last_attempt_time = now;
  queue.receiver.Started({.is_retry = task.dispatch_count > 0});
  ++task.dispatch_count;
  if (!task.first_dispatch_time.has_value()) task.first_dispatch_time = now;
  ++task.open_attempts;
  ++queue.open_attempts;
  ++open_attempts_;
  TaskFound(task, sent);
}

void TaskModel::Finished(const StartAttempt& attempt, bool is_forced, const AttemptOutcome& outcome,
                         Time now) {
  --open_attempts_;
  const Sequence sequence = attempt.task.body->sequence;
  ModelQueue* queue = Find(queue_of_task_.at(sequence));
  if (queue == nullptr) return;
  --queue->open_attempts;
  const bool is_retry = attempt.task.progress.dispatch_count > 1;
  queue->receiver.Ended({.is_retry = is_retry},
                        Is2xx(outcome) ? RequestEnd::kSuccess : RequestEnd::kFailure, now);
  const auto it = queue->live.find(sequence);
  if (it == queue->live.end()) return;

  ModelTask& task = it->second;
  --task.open_attempts;
  if (attempt.task.progress.dispatch_count == task.dispatch_count) {
    task.is_latest_open = false;
    task.last_attempt_time = now;
  }
  UpdateThrottle(*queue, is_retry, outcome, now);
  const bool is_response = outcome.kind == AttemptOutcome::Kind::kResponse;
  if (is_response && outcome.http_status / 100 == 2) return ExpectEnd(sequence, TaskEnd::kDone);
  if (queue->IsExpired(task, now)) return ExpectEnd(sequence, TaskEnd::kExpired);
  if (is_response) {
    if (outcome.http_status / 100 != 5) task.response_count = ++task.execution_count;
    task.previous_response = outcome.http_status;
  } else {
    task.previous_response = outcome.kind == AttemptOutcome::Kind::kTimedOut ? 504 : 503;
  }
  if (task.open_attempts > 0) return;
  if (IsExhausted(queue->RetryOf(task), task, now)) {
    return ExpectEnd(sequence, TaskEnd::kExhausted);
  }
  const double wait = IntervalSeconds(queue->RetryOf(task), task.dispatch_count);
  const Time from = is_forced ? attempt.task.progress.last_attempt->dispatch_time : now;
  task.schedule_time = std::max(now, from + absl::Microseconds(std::llround(wait * 1e6)));
  if (outcome.http_status == 429 || outcome.http_status == 503) {
    task.schedule_time = std::max(task.schedule_time, now + outcome.retry_after);
  }
}

void TaskModel::Restarted(Time now) {
  open_attempts_ = 0;
  for (auto& [id, queue] : queues_) {
    queue.open_attempts = 0;
    queue.tokens = 0;
    queue.tokens_time = now;
    queue.share = 1;
    queue.overloads = {};
    queue.receiver = {};
    queue.halved_at = queue.raised_at = queue.stopped_until = absl::InfinitePast();
    for (auto& [sequence, task] : queue.live) task.open_attempts = 0;
  }
}

void TaskModel::CheckIdle(Time now) {
  for (auto& [id, queue] : queues_) {
    Refill(queue, now);
    if (!queue.purged.empty()) ReportError("queue " + id + ": purged tasks are not cleaned");
    for (const auto& [sequence, task] : queue.live) {
      if (queue.IsExpired(task, now)) ReportError(Name(task) + " should have expired");
      const bool is_blocked =
          queue.is_paused || task.open_attempts > 0 || task.schedule_time > now ||
          queue.stopped_until > now || queue.tokens < 1 + kTokenSlack ||
          open_attempts_ >= limits_.in_flight_max ||
          (queue.open_attempts > 0 &&
           open_attempts_ >= limits_.in_flight_max - limits_.in_flight_max / 5) ||
          queue.open_attempts > 8 * (limits_.in_flight_max - open_attempts_) ||
          queue.open_attempts >= queue.config.rate.max_concurrent_dispatches;
      if (!is_blocked) ReportError(Name(task) + " should have been sent");
    }
  }
}

}  // namespace sluice::core::testing

// SPDX-License-Identifier: Apache-2.0
#include "sim/task_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "absl/time/time.h"

namespace sluice::sim {
namespace {

constexpr double kTokenSlack = 1e-6;

std::string TimeText(Time t) { return absl::FormatTime("%H:%M:%E6S", t, absl::UTCTimeZone()); }

}  // namespace

void TaskChecker::NotePossibleEnd(TaskRecord& task, Time when) {
  if (!task.end_earliest || when < *task.end_earliest) task.end_earliest = when;
}

TaskChecker::TaskRecord* TaskChecker::FindLatest(const std::string& queue,
                                                 const std::string& task_id) {
  const auto it = by_name_.find({queue, task_id});
  return it == by_name_.end() ? nullptr : &tasks_.at(it->second.back());
}

void TaskChecker::QueueConfigured(const std::string& queue, const core::QueueConfig& config) {
  QueueRecord& q = Queue(queue);
  q.rate_max = std::max(q.rate_max, config.rate.max_dispatches_per_second);
  q.burst_max = std::max<double>(q.burst_max, config.rate.max_burst_size);
  q.concurrency_max = std::max(q.concurrency_max, config.rate.max_concurrent_dispatches);
  const std::int32_t attempts = config.retry.max_attempts;
  // With max_retry_duration, attempts continue beyond max_attempts.
  const bool is_unlimited = attempts < 0 || config.retry.max_retry_duration > absl::ZeroDuration();
  if (is_unlimited || q.attempts_max < 0) {
    q.attempts_max = -1;
  } else {
    q.attempts_max = std::max(q.attempts_max, attempts);
  }
  q.exhausted_after_min = std::min(q.exhausted_after_min, ExhaustedAfter(config.retry));
  q.backoff_min = std::min(q.backoff_min, config.retry.min_backoff);
  q.task_ttl_min = std::min(q.task_ttl_min, config.task_ttl);
  q.tombstone_min = std::min(q.tombstone_min, config.tombstone_ttl);
}

void TaskChecker::CreateIssued(const std::string& queue, const std::string& task_id) {
  ++unresolved_creates_[{queue, task_id}];
}

void TaskChecker::CreateResolved(const std::string& queue, const std::string& task_id) {
  --unresolved_creates_.at({queue, task_id});
}

void TaskChecker::CreateAcknowledged(const std::string& queue, const core::Task& task,
                                     bool is_named, Time issued, Time now) {
  ++acknowledged_;
  const auto name = std::pair{queue, task.body->task_id};
  if (is_named) {
    if (TaskRecord* before = FindLatest(queue, name.second)) {
      // Purging the queue may have removed the reservation.
      const bool was_purged = MayBePurgedSince(queue, before->created);
      const bool may_have_ended = MayHaveEnded(*before, now);
      const bool is_reserved =
          before->end_earliest && now - *before->end_earliest < Queue(queue).tombstone_min;
      if (!may_have_ended || (!was_purged && is_reserved && !MayNameBeFreed(*before, now))) {
        fail_(fmt::format("name {}/{} was created twice: sequences {} and {} (now {})", queue,
                          name.second, by_name_[name].back(), task.body->sequence, TimeText(now)));
      }
    }
  }
  TaskRecord& record = tasks_[task.body->sequence];
  record.queue = queue;
  record.task_id = name.second;
  record.is_named = is_named;
  record.is_acknowledged = true;
  record.created = task.body->create_time;
  record.acknowledged = now;
  record.schedule_time = task.body->schedule_time;
  record.retry = task.body->retry;
  std::vector<core::Sequence>& sequences = by_name_[name];
  if (sequences.empty() || sequences.back() != task.body->sequence)
    sequences.push_back(task.body->sequence);
  // A purge or delete that was in progress may already have removed it.
  for (const Delete& purge : Queue(queue).purges) {
    if (purge.issued >= issued) NotePossibleEnd(record, purge.issued);
  }
  for (const Delete& attempt : deletes_[name]) {
    if (attempt.finished < issued) continue;
    NotePossibleEnd(record, std::max(attempt.issued, issued));
    record.may_be_finished = true;
  }
}

void TaskChecker::CreateRefusedAsDuplicate(const std::string& queue, const std::string& task_id,
                                           Time issued) {
  const auto unresolved = unresolved_creates_.find({queue, task_id});
  if (unresolved == unresolved_creates_.end()) {
    return fail_(
        fmt::format("name {}/{} was refused as a duplicate but never used", queue, task_id));
  }
  const QueueRecord& q = Queue(queue);
  if (unresolved->second > 0 || q.pending_removals > 0 || q.has_lost_removal) return;
  const TaskRecord* const latest = FindLatest(queue, task_id);
  if (latest != nullptr && latest->purged && *latest->purged < issued) {
    fail_(fmt::format("name {}/{} was refused although its task was purged at {}", queue, task_id,
                      TimeText(*latest->purged)));
  }
  if (latest != nullptr && latest->was_letter_deleted && latest->removed < issued) {
    fail_(
        fmt::format("name {}/{} was refused although its dead letter was deleted", queue, task_id));
  }
}

void TaskChecker::DeleteIssued(const std::string& queue, const std::string& task_id, Time now) {
  deletes_[{queue, task_id}].push_back({now});
  if (TaskRecord* task = FindLatest(queue, task_id)) {
    NotePossibleEnd(*task, now);
    task->may_be_finished = true;
  }
}

void TaskChecker::DeleteFinished(const std::string& queue, const std::string& task_id, Time issued,
                                 bool is_done, Time now) {
  for (Delete& attempt : deletes_[{queue, task_id}]) {
    if (attempt.issued == issued) attempt.finished = now;
  }
  TaskRecord* task = FindLatest(queue, task_id);
  if (is_done && task != nullptr && task->is_acknowledged && task->acknowledged <= issued) {
    task->delete_acknowledged = now;
  }
}

void TaskChecker::RunIssued(const std::string& queue, const std::string& task_id) {
  ++Queue(queue).run_credit_rate;
  ++Queue(queue).run_credit_concurrency;
  ++runs_issued_[{queue, task_id}];
}

void TaskChecker::PurgeIssued(const std::string& queue, Time now) {
  Queue(queue).purges.push_back({now});
  for (auto& [sequence, task] : tasks_) {
    if (task.queue == queue) NotePossibleEnd(task, now);
  }
}

void TaskChecker::PurgeFinished(const std::string& queue, Time issued, bool is_done, Time now) {
  for (Delete& purge : Queue(queue).purges) {
    if (purge.issued == issued) purge.finished = now;
  }
  if (!is_done) return;
  for (auto& [sequence, task] : tasks_) {
    if (task.queue != queue || !task.is_acknowledged || task.acknowledged > issued) continue;
    const bool was_waiting = !task.may_be_finished && !MayBeExhausted(task) &&
                             task.created + Queue(queue).task_ttl_min > now;
    if (was_waiting && !task.purged) task.purged = now;
  }
}

// A frozen server runs a purge long after it was issued.
bool TaskChecker::MayBePurgedSince(const std::string& queue, Time since) {
  return std::ranges::any_of(Queue(queue).purges,
                             [&](const Delete& purge) { return purge.finished >= since; });
}

bool TaskChecker::MayNameBeFreed(const TaskRecord& latest, Time now) {
  const QueueRecord& q = Queue(latest.queue);
  const bool may_be_letter = MayBeExhausted(latest) || latest.created + q.task_ttl_min <= now;
  if (may_be_letter && (latest.may_be_removed || q.pending_removals > 0)) return true;
  // A later task of this name can have died in a crash before its attempt was sent.
  const bool may_have_successor =
      q.has_lost_removal || unresolved_creates_[{latest.queue, latest.task_id}] > 0;
  return latest.crashes > 0 && may_have_successor &&
         (q.pending_removals > 0 || latest.may_be_removed ||
          q.unknown_letter_deleted >= latest.created);
}

void TaskChecker::QueueDeleted(const std::string& queue) {
  Queue(queue).tokens_at = absl::InfinitePast();
  Queue(queue).in_flight.clear();
  for (auto& [sequence, task] : tasks_) {
    if (task.queue == queue) task.may_be_removed = true;
  }
}

void TaskChecker::PauseAcknowledged(const std::string& queue) { Queue(queue).is_paused = true; }
void TaskChecker::ResumeIssued(const std::string& queue) { Queue(queue).is_paused = false; }

std::int32_t TaskChecker::ExhaustedAfter(const core::RetryConfig& retry) {
  if (retry.max_attempts < 0 && retry.max_retry_duration == absl::ZeroDuration()) return kNever;
  return std::max(1, retry.max_attempts);
}

bool TaskChecker::MayHaveEnded(const TaskRecord& task, Time now) {
  return (task.end_earliest && *task.end_earliest <= now) || MayBeExhausted(task);
}

bool TaskChecker::MayBeExhausted(const TaskRecord& task) {
  // An attempt that was recorded but not sent before a crash counts, although the target never saw
  // it.
  const std::int32_t exhausted_after =
      task.retry ? ExhaustedAfter(*task.retry) : Queue(task.queue).exhausted_after_min;
  return task.attempts + task.crashes >= exhausted_after;
}

void TaskChecker::NotFound(const std::string& queue, const std::string& task_id, Time issued,
                           Time now) {
  TaskRecord* task = FindLatest(queue, task_id);
  if (task == nullptr || !task->is_acknowledged || task->acknowledged > issued) return;
  if (task->created + Queue(queue).task_ttl_min <= now) return;
  if (!MayHaveEnded(*task, now)) {
    fail_(fmt::format("task {}/{} was acknowledged at {} and is not found at {}", queue, task_id,
                      TimeText(task->acknowledged), TimeText(now)));
  }
}

void TaskChecker::Listed(const std::string& queue, const std::set<core::Sequence>& sequences,
                         Time issued, Time now) {
  for (auto& [sequence, task] : tasks_) {
    if (task.queue != queue || !task.is_acknowledged || task.acknowledged > issued) continue;
    if (task.created + Queue(queue).task_ttl_min <= now) continue;
    const bool is_listed = sequences.contains(sequence);
    if (!is_listed && !MayHaveEnded(task, now)) {
      fail_(fmt::format("task {}/{} (sequence {}) is missing from a list at {}", queue,
                        task.task_id, sequence, TimeText(now)));
    }
    if (is_listed && task.delete_acknowledged && *task.delete_acknowledged < issued) {
      fail_(fmt::format("task {}/{} was deleted and is listed at {}", queue, task.task_id,
                        TimeText(now)));
    }
  }
}

void TaskChecker::AttemptSent(const core::StartAttempt& attempt, Time now) {
  ++attempts_;
  const std::string queue = attempt.queue.queue_id;
  QueueRecord& q = Queue(queue);
  const core::TaskBody& body = *attempt.task.body;
  const std::string what =
      fmt::format("attempt {} of {}/{} at {}", attempt.task.progress.dispatch_count, queue,
                  body.task_id, TimeText(now));
  if (!attempt.task.progress.last_attempt) return fail_(what + " has no last_attempt");
  const Time dispatched = attempt.task.progress.last_attempt->dispatch_time;
  const std::int64_t runs = runs_issued_[{queue, body.task_id}];

  TaskRecord& task = tasks_[body.sequence];
  if (task.queue.empty()) {  // the reply to its create was lost
    task.queue = queue;
    task.task_id = body.task_id;
    task.created = body.create_time;
    task.schedule_time = body.schedule_time;
    task.retry = body.retry;
    task.crashes =
        attempt.task.progress.dispatch_count - 1;  // each earlier attempt was lost in a crash
    by_name_[{queue, body.task_id}].push_back(body.sequence);
    FindRedriven(queue, body, &task);
  }
  ++task.attempts;
  if (task.is_dead_letter) fail_(what + " was sent although it is a dead letter");

  if (dispatched > now) fail_(what + " was sent before its own dispatch time");
  if (runs == 0 && dispatched < task.schedule_time) {
    fail_(fmt::format("{} was early: scheduled for {}", what, TimeText(task.schedule_time)));
  }
  if (runs == 0 && task.failure_arrived) {
    const Duration backoff = task.retry ? task.retry->min_backoff : q.backoff_min;
    if (dispatched < *task.failure_arrived + backoff) fail_(what + " came before its back-off");
    if (dispatched < *task.failure_arrived + task.retry_after) {
      fail_(what + " came before its target's Retry-After");
    }
  }
  if (task.delete_acknowledged && now > *task.delete_acknowledged) {
    fail_(what + " was sent after its delete was acknowledged");
  }
  if (q.is_paused && runs == 0) fail_(what + " was sent while the queue was paused");

  std::int32_t attempts_max = q.attempts_max;
  if (task.retry) {
    const bool is_unlimited =
        task.retry->max_attempts < 0 || task.retry->max_retry_duration > absl::ZeroDuration();
    attempts_max = is_unlimited ? -1 : task.retry->max_attempts;
  }
  if (attempts_max >= 0 && task.attempts > attempts_max + runs) {
    fail_(fmt::format("{} is number {} of at most {} (and {} RunTask calls)", what, task.attempts,
                      attempts_max, runs));
  }
  CheckRate(q, attempt, what);
}

void TaskChecker::CheckRate(QueueRecord& q, const core::StartAttempt& attempt,
                            const std::string& what) {
  const Time dispatched = attempt.task.progress.last_attempt->dispatch_time;
  // The upper bound: the largest burst and the highest rate that were ever configured.
  if (q.tokens_at == absl::InfinitePast()) {
    q.tokens = q.burst_max;
  } else if (dispatched > q.tokens_at) {
    q.tokens = std::min(q.burst_max,
                        q.tokens + absl::ToDoubleSeconds(dispatched - q.tokens_at) * q.rate_max);
  }
  q.tokens_at = std::max(q.tokens_at, dispatched);
  q.tokens -= 1;
  if (q.tokens < -kTokenSlack) {
    if (q.run_credit_rate > 0) {
      --q.run_credit_rate;
      q.tokens += 1;
    } else {
      fail_(fmt::format("{} exceeds the rate: {} tokens left", what, q.tokens));
    }
  }
  q.in_flight.insert(attempt.id);
  const auto in_flight = static_cast<std::int64_t>(q.in_flight.size());
  if (in_flight > q.concurrency_max + q.run_credit_concurrency) {
    fail_(
        fmt::format("{} makes {} in flight, the limit is {}", what, in_flight, q.concurrency_max));
  }
}

void TaskChecker::OutcomeArrived(const core::StartAttempt& attempt,
                                 const core::AttemptOutcome& outcome, bool is_success, Time now) {
  const std::string queue = attempt.queue.queue_id;
  Queue(queue).in_flight.erase(attempt.id);
  TaskRecord& task = tasks_[attempt.task.body->sequence];
  if (is_success) {
    NotePossibleEnd(task, now);
    task.may_be_finished = true;
  } else {
    task.failure_arrived = now;
    // The simulated target sends Retry-After only with 429 and 503.
    task.retry_after = absl::Floor(outcome.retry_after, absl::Microseconds(1));
  }
}

void TaskChecker::Ended(const core::TaskEnded& ended) {
  if (!ended_in_process_.insert({ended.queue, ended.sequence}).second) {
    fail_(fmt::format("the task with sequence {} ended twice", ended.sequence));
  }
}

void TaskChecker::ServerCrashed() {
  ended_in_process_.clear();
  for (auto& [name, queue] : queues_) queue.in_flight.clear();
  for (auto& [sequence, task] : tasks_) {
    task.failure_arrived.reset();
    ++task.crashes;
    // The reply is lost, so they may have been removed or not.
    if (Queue(task.queue).pending_removals > 0) {
      task.may_be_removed = true;
      task.is_dead_letter = false;
    }
  }
  for (auto& [name, queue] : queues_) {
    if (std::exchange(queue.pending_removals, 0) > 0) queue.has_lost_removal = true;
  }
}

void TaskChecker::Drained(Time now) {
  for (const auto& [sequence, task] : tasks_) {
    if (!task.is_acknowledged || (task.end_earliest && *task.end_earliest <= now)) continue;
    if (task.created + Queue(task.queue).task_ttl_min <= now) continue;
    const std::string what = fmt::format("task {}/{} (sequence {}), acknowledged at {}", task.queue,
                                         task.task_id, sequence, TimeText(task.acknowledged));
    if (!MayHaveEnded(task, now)) {
      fail_(what + ", vanished: no success, delete, purge, expiry or exhaustion");
    } else if (!task.is_dead_letter && !task.may_be_removed && !MayBeEvicted(task, now)) {
      fail_(what + ", exhausted its attempts and is not among the dead letters");
    }
  }
  CheckRedriven(now);
}

// --- Dead letters ---

bool TaskChecker::MayBeEvicted(const TaskRecord& task, Time now) const {
  // Every other task of the queue may have become a dead letter after it.
  const auto others = static_cast<std::size_t>(std::ranges::count_if(
      tasks_, [&](const auto& each) { return each.second.queue == task.queue; }));
  return others > dead_letter_limits_.count_max || task.created + dead_letter_limits_.ttl <= now;
}

void TaskChecker::DeadLettersListed(const std::string& queue,
                                    const std::set<core::Sequence>& sequences, Time issued,
                                    Time now) {
  if (sequences.size() > dead_letter_limits_.count_max) {
    fail_(fmt::format("{} has {} dead letters, the limit is {}", queue, sequences.size(),
                      dead_letter_limits_.count_max));
  }
  for (auto& [sequence, task] : tasks_) {
    if (task.queue != queue) continue;
    const std::string what =
        fmt::format("dead letter {}/{} (sequence {})", queue, task.task_id, sequence);
    if (sequences.contains(sequence)) {
      if (task.removed && *task.removed < issued)
        fail_(what + " was redriven or deleted, and is listed");
      if (!MayHaveEnded(task, now)) fail_(what + " has attempts left");
      task.is_dead_letter = !task.removed;
    } else if (task.is_dead_letter && !task.may_be_removed && Queue(queue).pending_removals == 0 &&
               !MayBeEvicted(task, now)) {
      fail_(fmt::format("{} is missing from a list requested at {}", what, TimeText(issued)));
    }
  }
}

void TaskChecker::DeadLetterRemovalIssued(const std::string& queue) {
  ++Queue(queue).pending_removals;
}

void TaskChecker::DeadLettersRemoved(const std::string& queue, bool is_redrive,
                                     const core::DeadLetterStep& step, Time issued, Time now) {
  --Queue(queue).pending_removals;
  if (is_redrive ? !step.deleted.empty() : !step.sent.empty()) {
    fail_(fmt::format("dead letters of {} were to be {}, but were {}", queue,
                      is_redrive ? "redriven" : "deleted", is_redrive ? "deleted" : "redriven"));
  }
  const auto remove = [&](core::Sequence sequence) {
    TaskRecord& task = tasks_[sequence];
    task.is_dead_letter = false;
    task.may_be_removed = true;
    task.removed = now;
  };
  for (const core::Sequence sequence : step.deleted) {
    remove(sequence);
    tasks_[sequence].was_letter_deleted = true;
    if (tasks_[sequence].queue.empty()) Queue(queue).unknown_letter_deleted = now;
  }
  for (const core::DeadLetterStep::Sent& sent : step.sent) {
    remove(sent.sequence);
    redriven_.push_back({queue, sent.new_id, sent.sequence, issued, now});
    ++unresolved_creates_[{queue, sent.new_id}];
  }
}

void TaskChecker::FindRedriven(const std::string& queue, const core::TaskBody& body,
                               TaskRecord* task) {
  const auto redriven = std::ranges::find_if(redriven_, [&](const Redriven& each) {
    return each.queue == queue && each.task_id == body.task_id && each.old_sequence < body.sequence;
  });
  if (redriven == redriven_.end()) return;
  task->is_acknowledged = true;
  task->acknowledged = redriven->acknowledged;
  redriven_.erase(redriven);
}

void TaskChecker::CheckRedriven(Time now) {
  for (const Redriven& redriven : redriven_) {
    const bool may_be_deleted =
        MayBePurgedSince(redriven.queue, redriven.issued) ||
        std::ranges::any_of(deletes_[{redriven.queue, redriven.task_id}],
                            [&](const Delete& each) { return each.finished >= redriven.issued; });
    if (may_be_deleted || redriven.acknowledged + Queue(redriven.queue).task_ttl_min <= now)
      continue;
    fail_(fmt::format("dead letter {}/{} (sequence {}) was redriven at {} and never ran",
                      redriven.queue, redriven.task_id, redriven.old_sequence,
                      TimeText(redriven.acknowledged)));
  }
}

}  // namespace sluice::sim

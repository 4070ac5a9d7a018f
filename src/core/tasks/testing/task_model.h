// SPDX-License-Identifier: Apache-2.0
#pragma once

// A simple model of the task service, to which tests compare the state machine: all tasks are in
// maps, and every rule is written as in the specification. It does not predict the machine's
// actions, but checks those that are reported to it. It shares no arithmetic with the machine.
//
// Threading: one thread. Failure: `error()` has the first violation.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/responsiveness.h"
#include "core/tasks/attempts/throttle.h"
#include "core/tasks/effects.h"
#include "core/tasks/machine.h"
#include "core/tasks/model.h"

namespace sluice::core::testing {

struct ModelTask {
  Sequence sequence = 0;
  std::string id;
  bool is_named = false;
  Time create_time;
  Time schedule_time;
  std::optional<RetryConfig> retry;
  std::int64_t dispatch_count = 0;
  std::int64_t response_count = 0;
  std::int64_t execution_count = 0;
  std::int32_t previous_response = 0;
  std::optional<Time> first_dispatch_time;
  Time last_attempt_time;  // when the latest attempt failed, or else when it started
  int open_attempts = 0;
  bool is_latest_open = false;  // the last attempt has no outcome
};

struct ModelQueue {
  Incarnation incarnation = 0;
  QueueConfig config;
  bool is_paused = false;
  std::map<Sequence, ModelTask> live;
  std::map<Sequence, ModelTask> purged;  // not erased yet
  struct Reservation {
    Time until;
    Sequence owner = 0;
  };
  std::map<std::string, Reservation> reserved;
  std::optional<Time> purge_time;
  int open_attempts = 0;  // with those of ended tasks
  double tokens = 0;
  Time tokens_time;
  // The throttle.
  double share = 1;
  Time halved_at = absl::InfinitePast();
  Time raised_at = absl::InfinitePast();
  Time stopped_until = absl::InfinitePast();
  Time restored_at = absl::InfiniteFuture();  // from then on, a success restores the whole rate
  Throttle overloads;                         // only to count them; throttle_test.cc has that rule
  Responsiveness receiver;                    // only for has_few_failures

  [[nodiscard]] double Rate() const;
  [[nodiscard]] double Burst() const { return share < 1 ? 1 : config.rate.max_burst_size; }

  [[nodiscard]] bool IsExpired(const ModelTask& task, Time now) const {
    return task.create_time + config.task_ttl <= now;
  }
  [[nodiscard]] const RetryConfig& RetryOf(const ModelTask& task) const {
    return task.retry.has_value() ? *task.retry : config.retry;
  }
};

class TaskModel {
 public:
  explicit TaskModel(const TaskLimits& limits) : limits_(limits) {}

  // --- Effects of commands ---
  void QueueCreated(const std::string& id, const Queue& queue, Time now);
  void QueueUpdated(const std::string& id, const Queue& queue, Time now);
  void QueueDeleted(const std::string& id);
  void QueuePaused(const std::string& id);
  void QueueResumed(const std::string& id, Time now);
  void QueuePurged(const std::string& id, const Queue& queue);
  void DeadLetterDeleted(const std::string& id, const TaskBody& task);
  /// Whether a create with this name must succeed.
  [[nodiscard]] bool IsNameFree(const std::string& id, const std::string& task_id, Time now) const;
  void TaskCreated(const std::string& id, const NewTask& request, const Task& task, Time now);
  /// The task that GetTask, RunTask and DeleteTask must find; null: none.
  [[nodiscard]] const ModelTask* Find(const std::string& id, const std::string& task_id,
                                      Time now) const;
  void TaskFound(const ModelTask& expected, const Task& task);

  // --- Actions of the machine ---
  void Ended(const TaskEnded& ended, Time now);
  void Started(const StartAttempt& attempt, bool is_forced, Time now);
  void Finished(const StartAttempt& attempt, bool is_forced, const AttemptOutcome& outcome,
                Time now);
  void Restarted(Time now);

  /// Checks that nothing is overdue, when all loads are answered.
  void CheckIdle(Time now);

  [[nodiscard]] const std::map<std::string, ModelQueue>& queues() const { return queues_; }
  [[nodiscard]] std::size_t live_count() const;
  [[nodiscard]] const std::string& error() const { return error_; }
  /// This task must end now, for this reason. Finished sets its expectations itself.
  void ExpectEnd(Sequence sequence, TaskEnd end) { expected_ends_[sequence] = end; }
  /// To be called after all events of one call were reported.
  void CheckNothingExpected();
  /// Records a violation that the test found.
  void Fail(std::string text) { ReportError(std::move(text)); }

 private:
  ModelQueue* Find(Incarnation queue);
  void ReportError(std::string text);
  void UpdateThrottle(ModelQueue& queue, bool is_retry, const AttemptOutcome& outcome, Time now);
  void Refill(ModelQueue& queue, Time now);
  static bool IsExhausted(const RetryConfig& retry, const ModelTask& task, Time now);

  TaskLimits limits_;
  std::map<std::string, ModelQueue> queues_;
  int open_attempts_ = 0;                          // of the whole server
  std::map<Sequence, Incarnation> queue_of_task_;  // with ended tasks
  std::map<Sequence, TaskEnd> ended_;
  std::map<Sequence, TaskEnd> expected_ends_;
  std::string error_;
};

}  // namespace sluice::core::testing

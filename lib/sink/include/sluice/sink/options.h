// SPDX-License-Identifier: Apache-2.0
#pragma once

// The options of the writers and the committer. An options object is always valid, because `Build`
// returns an error for the first invalid setting. Error messages name an option by its key in
// docs/reference/sink-options.md, such as `sink.recovery.max-backoff` for
// `set_recovery_max_backoff`.
//
// WriterOptions rounds backoffs down to whole milliseconds, and `queue_wake_time` up.
//
// Threading: options are plain values.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sluice/sink/retry_schedule.h"
#include "sluice/sink/time_span.h"
#include "sluice/status.h"

namespace sluice::sink {

enum class DeliveryGuarantee { kAtLeastOnce, kExactlyOnce };
/// What happens to an expired task with exactly-once delivery. The writer builds (stages) each task
/// and stores it as an "envelope", and the committer creates it later. The task expires if its
/// deadline passes first, because its name may then no longer prevent a duplicate (see
/// StagedOptions). Read docs/operations/sink-recovery.md before you change the default.
/// - kFail, the default, fails the commit.
/// - kAssumeCommitted skips the task and reports it as already committed.
/// - kCreateAnyway creates the task, at the risk of a duplicate.
/// - kDrop skips the task and counts it as dropped.
enum class ExpiredEnvelopePolicy { kFail, kAssumeCommitted, kCreateAnyway, kDrop };

/// These convert the two enums to and from text. The guarantees are `at-least-once` and
/// `exactly-once`. The policies are `fail`, `assume-committed`, `create-anyway` and `drop`.
[[nodiscard]] std::string_view ToString(DeliveryGuarantee guarantee);
[[nodiscard]] std::string_view ToString(ExpiredEnvelopePolicy policy);
[[nodiscard]] StatusOr<DeliveryGuarantee> ParseDeliveryGuarantee(std::string_view text);
[[nodiscard]] StatusOr<ExpiredEnvelopePolicy> ParseExpiredEnvelopePolicy(std::string_view text);

/// The number of refused tasks at which WriterOptions::startup_guard stops holding them back and
/// makes the writer fail.
inline constexpr int kHeldTasksMax = 100;

/// The options for concurrency and retries, which apply to both delivery guarantees. The
/// `recovery_` options govern retries after transient failures. The `not_found_recovery_` options
/// govern retries after NOT_FOUND, which are counted separately.
class WriterOptions {
 public:
  class Builder;
  using Milliseconds = std::chrono::milliseconds;

  /// The maximum number of tasks that are being created at the same time, including tasks that wait
  /// for a retry. The limit applies to each writer with at-least-once delivery, and to each commit
  /// with exactly-once delivery.
  [[nodiscard]] int max_in_flight_tasks() const { return max_in_flight_tasks_; }
  /// The number of connections. If it is not set, the client begins with one connection, and opens
  /// more, up to eight in total, when the existing connections are full.
  [[nodiscard]] std::optional<int> channel_pool_size() const { return channel_pool_size_; }
  [[nodiscard]] Milliseconds recovery_initial_backoff() const { return recovery_initial_; }
  [[nodiscard]] Milliseconds recovery_max_backoff() const { return recovery_max_; }
  [[nodiscard]] int recovery_max_attempts() const { return recovery_attempts_; }
  [[nodiscard]] Milliseconds not_found_recovery_initial_backoff() const {
    return not_found_initial_;
  }
  [[nodiscard]] Milliseconds not_found_recovery_max_backoff() const { return not_found_max_; }
  [[nodiscard]] int not_found_recovery_max_attempts() const { return not_found_attempts_; }
  /// The minimum time for which NOT_FOUND is retried, even if its attempts are exhausted sooner.
  /// Google's service needs minutes to reactivate a queue that was idle for a month. With the
  /// default of zero, only the number of attempts counts, so a missing queue is reported quickly.
  [[nodiscard]] Milliseconds queue_wake_time() const { return queue_wake_time_; }
  [[nodiscard]] bool per_destination_metrics() const { return per_destination_metrics_; }
  /// Whether the startup guard is on, which keeps a wrong setting from discarding all records. The
  /// service returns INVALID_ARGUMENT both for an invalid task and for a wrong setting, such as an
  /// unknown location, so a wrong setting could send every record to the failed-task handler.
  ///
  /// With the guard, a writer holds refused tasks back until one of its tasks has been created,
  /// which shows that the settings work. Only then does it pass them to the handler. The job fails
  /// if the writer is flushed while it holds any tasks, or if their number reaches `kHeldTasksMax`.
  /// The guard is off by default, and is available only with at-least-once delivery.
  [[nodiscard]] bool startup_guard() const { return startup_guard_; }

  [[nodiscard]] RetrySchedule transient_schedule() const {
    return {recovery_initial_, recovery_max_, recovery_attempts_};
  }
  [[nodiscard]] RetrySchedule not_found_schedule() const {
    return {not_found_initial_, not_found_max_, not_found_attempts_};
  }
  /// Returns all options as one line of text.
  [[nodiscard]] std::string ToString() const;
  friend bool operator==(const WriterOptions&, const WriterOptions&) = default;

 private:
  int max_in_flight_tasks_ = 1000;
  std::optional<int> channel_pool_size_;
  Milliseconds recovery_initial_{100};
  Milliseconds recovery_max_{10'000};
  int recovery_attempts_ = 8;
  Milliseconds not_found_initial_{500};
  Milliseconds not_found_max_{2'000};
  int not_found_attempts_ = 3;
  Milliseconds queue_wake_time_{0};
  bool per_destination_metrics_ = false;
  bool startup_guard_ = false;
};

/// Sets WriterOptions. Unset options keep their defaults.
class WriterOptions::Builder {
 public:
  Builder& set_max_in_flight_tasks(int value);
  Builder& set_channel_pool_size(int value);
  Builder& set_recovery_initial_backoff(TimeSpan value);
  Builder& set_recovery_max_backoff(TimeSpan value);
  Builder& set_recovery_max_attempts(int value);
  Builder& set_not_found_recovery_initial_backoff(TimeSpan value);
  Builder& set_not_found_recovery_max_backoff(TimeSpan value);
  Builder& set_not_found_recovery_max_attempts(int value);
  /// `value` must not be negative.
  Builder& set_queue_wake_time(TimeSpan value);
  Builder& set_per_destination_metrics(bool value);
  Builder& set_startup_guard(bool value);
  /// Errors: INVALID_ARGUMENT for the first invalid value, or if an initial backoff exceeds the
  /// corresponding maximum backoff.
  [[nodiscard]] StatusOr<WriterOptions> Build() const;

 private:
  WriterOptions options_;
  Status error_;  // the error for the first invalid value
};

/// The options of exactly-once delivery, in which the writer first builds (stages) named tasks and
/// the committer creates them after the checkpoint.
///
/// A task's name prevents duplicates only as long as the queue remembers it. A staged task may
/// therefore be created only within a window that starts when it is staged and lasts for
/// `name_retention` - `clock_skew_allowance` - `request_timeout`. The end of the window is the
/// task's deadline.
class StagedOptions {
 public:
  class Builder;
  using Nanoseconds = std::chrono::nanoseconds;

  /// How long the queue keeps the name of a deleted task.
  [[nodiscard]] Nanoseconds name_retention() const { return name_retention_; }
  [[nodiscard]] Nanoseconds clock_skew_allowance() const { return clock_skew_allowance_; }
  /// The timeout of each CreateTask call, and of reading how long the queue keeps task names.
  [[nodiscard]] Nanoseconds request_timeout() const { return request_timeout_; }
  [[nodiscard]] int max_staged_tasks() const { return max_staged_tasks_; }
  [[nodiscard]] std::int64_t max_staged_bytes() const { return max_staged_bytes_; }
  [[nodiscard]] bool verify_queue_retention() const { return verify_queue_retention_; }
  [[nodiscard]] ExpiredEnvelopePolicy expired_envelope_policy() const { return policy_; }

  /// Returns the length of the window, rounded down to whole milliseconds. It is at least 1.
  [[nodiscard]] std::int64_t window_millis() const;
  /// Returns the deadline of a task that was staged at `origin_millis`.
  /// Errors: OUT_OF_RANGE if the sum of that time and the window overflows.
  [[nodiscard]] StatusOr<std::int64_t> DeadlineMillis(std::int64_t origin_millis) const;
  [[nodiscard]] std::string ToString() const;
  friend bool operator==(const StagedOptions&, const StagedOptions&) = default;

 private:
  Nanoseconds name_retention_ = std::chrono::hours(1);
  Nanoseconds clock_skew_allowance_ = std::chrono::minutes(5);
  Nanoseconds request_timeout_ = std::chrono::seconds(20);
  int max_staged_tasks_ = 100'000;
  std::int64_t max_staged_bytes_ = 64 << 20;
  bool verify_queue_retention_ = true;
  ExpiredEnvelopePolicy policy_ = ExpiredEnvelopePolicy::kFail;
};

/// Sets StagedOptions. Unset options keep their defaults.
class StagedOptions::Builder {
 public:
  Builder& set_name_retention(TimeSpan value);
  Builder& set_clock_skew_allowance(TimeSpan value);
  Builder& set_request_timeout(TimeSpan value);
  Builder& set_max_staged_tasks(int value);
  Builder& set_max_staged_bytes(std::int64_t value);
  Builder& set_verify_queue_retention(bool value);
  Builder& set_expired_envelope_policy(ExpiredEnvelopePolicy value);
  [[nodiscard]] StatusOr<StagedOptions> Build() const;

 private:
  StagedOptions options_;
  Status error_;  // the error for the first invalid value
};

}  // namespace sluice::sink

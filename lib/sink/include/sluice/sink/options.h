// SPDX-License-Identifier: Apache-2.0
#pragma once

// Options of the writers and the committer. An options object is always valid: `Build` returns an
// error for the first invalid setting. Errors name options by their keys (docs/reference/sink.md),
// such as `sink.recovery.max-backoff` for `set_recovery_max_backoff`.
//
// Threading: values. Durations of WriterOptions are truncated to whole milliseconds.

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
/// What happens to a staged task that was not created before its deadline.
enum class ExpiredEnvelopePolicy { kFail, kAssumeCommitted, kCreateAnyway, kDrop };

/// `at-least-once`, `exactly-once`; `fail`, `assume-committed`, `create-anyway`, `drop`.
[[nodiscard]] std::string_view ToString(DeliveryGuarantee guarantee);
[[nodiscard]] std::string_view ToString(ExpiredEnvelopePolicy policy);
[[nodiscard]] StatusOr<DeliveryGuarantee> ParseDeliveryGuarantee(std::string_view text);
[[nodiscard]] StatusOr<ExpiredEnvelopePolicy> ParseExpiredEnvelopePolicy(std::string_view text);

/// The number of refused tasks at which the startup guard fails the job.
inline constexpr int kHeldTasksMax = 100;

/// Concurrency and retries; used with both delivery guarantees.
class WriterOptions {
 public:
  class Builder;
  using Milliseconds = std::chrono::milliseconds;

  /// The limit of concurrent creates of one writer (at-least-once) or one commit (exactly-once),
  /// including those that wait for a retry.
  [[nodiscard]] int max_in_flight_tasks() const { return max_in_flight_tasks_; }
  /// The number of connections. If it is not set, the client begins with one, and opens up to eight
  /// when they are full.
  [[nodiscard]] std::optional<int> channel_pool_size() const { return channel_pool_size_; }
  [[nodiscard]] Milliseconds recovery_initial_backoff() const { return recovery_initial_; }
  [[nodiscard]] Milliseconds recovery_max_backoff() const { return recovery_max_; }
  [[nodiscard]] int recovery_max_attempts() const { return recovery_attempts_; }
  [[nodiscard]] Milliseconds not_found_recovery_initial_backoff() const {
    return not_found_initial_;
  }
  [[nodiscard]] Milliseconds not_found_recovery_max_backoff() const { return not_found_max_; }
  [[nodiscard]] int not_found_recovery_max_attempts() const { return not_found_attempts_; }
  /// NOT_FOUND is retried for at least this time, even when its attempts are exhausted: Google's
  /// service needs minutes to reactivate a queue that was idle for a month. With zero only the
  /// number of attempts counts, so that a missing queue is reported soon.
  [[nodiscard]] Milliseconds queue_wake_time() const { return queue_wake_time_; }
  [[nodiscard]] bool per_destination_metrics() const { return per_destination_metrics_; }
  /// The service returns INVALID_ARGUMENT both for an invalid task and for a wrong setting, such as
  /// an unknown location. With this guard a writer holds refused tasks until one of its tasks has
  /// been created, and only then passes them to the failed-task handler. A flush while it holds any
  /// fails the job, and so do `kHeldTasksMax` of them. At-least-once only; off by default.
  [[nodiscard]] bool startup_guard() const { return startup_guard_; }

  [[nodiscard]] RetrySchedule transient_schedule() const {
    return {recovery_initial_, recovery_max_, recovery_attempts_};
  }
  [[nodiscard]] RetrySchedule not_found_schedule() const {
    return {not_found_initial_, not_found_max_, not_found_attempts_};
  }
  /// All options in one line.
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
  /// Zero or more.
  Builder& set_queue_wake_time(TimeSpan value);
  Builder& set_per_destination_metrics(bool value);
  Builder& set_startup_guard(bool value);
  /// Errors: INVALID_ARGUMENT for the first invalid value, or for an initial backoff above the
  /// maximum.
  [[nodiscard]] StatusOr<WriterOptions> Build() const;

 private:
  WriterOptions options_;
  Status error_;  // of the first invalid value
};

/// Options of exactly-once delivery. The window in which a staged task may be created is
/// `name_retention` - `clock_skew_allowance` - `request_timeout`: a task name protects from
/// duplicates only as long as the queue keeps it.
class StagedOptions {
 public:
  class Builder;
  using Nanoseconds = std::chrono::nanoseconds;

  /// How long the queue keeps the name of a deleted task.
  [[nodiscard]] Nanoseconds name_retention() const { return name_retention_; }
  [[nodiscard]] Nanoseconds clock_skew_allowance() const { return clock_skew_allowance_; }
  /// The deadline of each create, and of the request that reads the retention of the queue.
  [[nodiscard]] Nanoseconds request_timeout() const { return request_timeout_; }
  [[nodiscard]] int max_staged_tasks() const { return max_staged_tasks_; }
  [[nodiscard]] std::int64_t max_staged_bytes() const { return max_staged_bytes_; }
  [[nodiscard]] bool verify_queue_retention() const { return verify_queue_retention_; }
  [[nodiscard]] ExpiredEnvelopePolicy expired_envelope_policy() const { return policy_; }

  /// The window in whole milliseconds, rounded down; at least 1.
  [[nodiscard]] std::int64_t window_millis() const;
  /// `origin_millis` plus the window. Errors: OUT_OF_RANGE on overflow.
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
  Status error_;  // of the first invalid value
};

}  // namespace sluice::sink

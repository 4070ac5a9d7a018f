// SPDX-License-Identifier: Apache-2.0
#pragma once

// A recurring job: what its owner has set, and what its runs have done. A run is one occurrence
// with its retries.
//
// Plain values; any thread.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/jobs/schedule.h"
#include "core/tasks/model.h"

namespace sluice::core {

/// `max_attempts` is the API's retry_count plus one.
inline constexpr RetryConfig kJobRetryDefaults{
    .max_attempts = 1, .min_backoff = absl::Seconds(5), .max_doublings = 5};

struct JobMessage {
  std::string topic;
  std::string data;
  std::vector<Header> attributes;  // in name order
  friend bool operator==(const JobMessage&, const JobMessage&) = default;
};

struct JobSettings {
  std::string description;
  std::string schedule;
  std::string time_zone;
  Duration attempt_deadline;  // zero for a message, and for App Engine's default
  std::optional<RetryConfig> retry;
  std::variant<HttpRequest, JobMessage> target;
  bool is_from_cron_file = false;  // it is deleted when that file no longer lists it
  friend bool operator==(const JobSettings&, const JobSettings&) = default;
};

/// Settings with their parsed schedule and zone.
struct JobDefinition {
  JobSettings settings;
  Schedule schedule;
  /// An error if a stored zone cannot be loaded on this machine. The schedule then starts no run.
  StatusOr<absl::TimeZone> zone = absl::UTCTimeZone();

  [[nodiscard]] const JobMessage* message() const {
    return std::get_if<JobMessage>(&settings.target);
  }
  [[nodiscard]] const HttpRequest* request() const {
    return std::get_if<HttpRequest>(&settings.target);
  }
};
using JobDefinitionPtr = std::shared_ptr<const JobDefinition>;

[[nodiscard]] std::size_t BytesOfJob(const JobDefinition& job);

struct JobRun {
  std::uint64_t number = 0;
  Time schedule_time;  // which each attempt reports
  Time begin_time;
  Time attempt_time;  // the start of the open attempt, or when the next one is due
  std::int32_t failures = 0;
  std::int32_t counted_failures = 0;
  bool is_manual = false;
  /// The id of the open attempt, or 0. It is not stored, so a crash repeats that attempt.
  std::uint64_t attempt = 0;
};

/// The result of an attempt.
struct JobOutcome {
  Time dispatch_time;
  Time end_time;
  std::int32_t http_status = 0;
  AttemptStatus status;
};

struct JobProgress {
  bool is_paused = false;
  Time user_update_time;
  std::optional<Time> next_occurrence;
  std::optional<Time> last_attempt_time;
  std::optional<Time> last_success_time;
  std::uint64_t runs_begun = 0;
  std::uint64_t runs_succeeded = 0;
  std::uint64_t runs_failed = 0;
  std::uint64_t consecutive_failures = 0;  // of runs
  std::vector<JobRun> runs;                // that have not ended
  std::vector<JobOutcome> outcomes;        // the last few, oldest first
  std::optional<KeptResponse> last_response;
};

struct Job {
  /// When the next attempt may start, or the infinite future while that depends on an open one.
  [[nodiscard]] Time DueTime() const;
  /// The API's schedule_time: the next retry or occurrence.
  [[nodiscard]] std::optional<Time> ScheduleTime() const;
  [[nodiscard]] bool has_open_attempt() const;
  /// It is enabled, and either its last attempt failed or its zone is unknown.
  [[nodiscard]] bool is_failing() const;

  std::string name;
  JobDefinitionPtr definition;
  JobProgress progress;
};

/// A line for the event log.
struct JobWarning {
  std::string_view event;  // a constant
  std::string job;
  std::string reason;
};

}  // namespace sluice::core

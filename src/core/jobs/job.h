// SPDX-License-Identifier: Apache-2.0
#pragma once

// A recurring job: what its owner has set, and what its runs have done. A run is one occurrence
// with its retries.
//
// Plain values; any thread.

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/jobs/schedule.h"
#include "core/tasks/model.h"

namespace sluice::core {

/// `max_attempts` is the API's retry_count plus one.
inline constexpr RetryConfig kJobRetryDefaults{
    .max_attempts = 1, .min_backoff = absl::Seconds(5), .max_doublings = 5};

/// One moment on the two time scales of jobs.
struct JobTime {
  Time steady;  // the engine's time, which never goes back: for backoffs and deadlines
  Time clock;   // the system clock: for occurrences, and for all times that are shown

  [[nodiscard]] Time OnClock(Time steady_time) const { return steady_time - (steady - clock); }
};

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
  Time schedule_time;  // which each attempt reports; the other times are steady ones
  Time begin_time;
  Time attempt_time;  // the start of the open attempt, or when the next one is due
  std::int32_t failures = 0;
  std::int32_t counted_failures = 0;
  bool is_manual = false;
  /// Until when the receiver may work on an attempt that has no outcome yet.
  std::optional<Time> open_until = {};
  bool predates_pause = false;  // it gets no further attempt unless the job is resumed

  // The following members are not stored.
  std::uint64_t attempt = 0;  // the id of the open attempt, or 0
  /// Until then, an attempt that does not reach the receiver is repeated without being counted.
  Time waits_until = absl::InfinitePast();

  /// A restart or failover has lost the outcome of its last attempt.
  [[nodiscard]] bool is_interrupted() const { return attempt == 0 && open_until.has_value(); }
};

/// The values are stored.
enum class SkipReason : std::uint8_t { kMissed, kOverlap, kPaused, kClockChange };
inline constexpr std::array<std::string_view, 4> kSkipReasonNames = {"missed", "overlap", "paused",
                                                                     "clock_change"};
[[nodiscard]] constexpr std::string_view NameOf(SkipReason reason) {
  return kSkipReasonNames.at(static_cast<std::size_t>(reason));
}

/// Consecutive occurrences that had no run.
struct JobSkip {
  SkipReason reason = SkipReason::kMissed;
  Occurrences occurrences;
  friend bool operator==(const JobSkip&, const JobSkip&) = default;
};

/// A sentence with the number, the range and the reason.
[[nodiscard]] std::string DescribeSkip(const JobSkip& skip, const absl::TimeZone& zone);

/// What the next occurrence was computed from.
struct SchedulePosition {
  Time after;               // all occurrences up to this time are dealt with
  std::int32_t offset = 0;  // of the zone at `after`, in seconds, by the rules at that time
  Time after_max;           // the highest `after` so far; they differ after the clock was set back
  std::optional<Time> last_occurrence;  // that was run or skipped, and must not be repeated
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
  std::optional<SchedulePosition> position;  // only records of version 1 lack it
  std::array<std::uint64_t, kSkipReasonNames.size()> skipped = {};  // occurrences, by SkipReason
  std::vector<JobSkip> skips;                                       // the last few, oldest first
  bool was_declared = false;                                        // by a configuration file
};

/// A mistake in a job, or an event for the log.
struct JobWarning {
  std::string_view event;  // a constant
  std::string job;
  std::string reason;
  std::string_view code = {};  // a constant for `explain`
  std::optional<JobSkip> skip = {};
};

[[nodiscard]] JobWarning UndeclaredJobWarning(const std::string& job);

struct Job {
  /// When the machine acts next, or the infinite future while that depends on an open attempt. It
  /// is a steady time if the job has runs.
  [[nodiscard]] Time DueTime() const;
  [[nodiscard]] Time DueTimeOnClock(JobTime now) const;
  /// The API's schedule_time: the next retry or occurrence, as of `copied_at`.
  [[nodiscard]] std::optional<Time> ScheduleTime() const;
  [[nodiscard]] bool has_open_attempt() const;
  /// It is enabled, and either its last attempt failed or its zone is unknown.
  [[nodiscard]] bool is_failing() const;

  std::string name;
  JobDefinitionPtr definition;
  JobProgress progress;

  // The following members are not stored.
  std::optional<Occurrences> omitted = {};  // by a clock change before the next occurrence
  /// Occurrences up to this time were missed in a downtime: until the first attempt after a start.
  Time down_until = absl::InfinitePast();
  bool is_undeclared = false;  // the configuration file has it no longer
  // Only the copies that commands return have these two.
  JobTime copied_at = {};
  std::vector<JobWarning> warnings = {};
};

}  // namespace sluice::core

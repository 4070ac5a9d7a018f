// SPDX-License-Identifier: Apache-2.0
#pragma once

// The data of a recurring job: the settings that its owner chose, and the progress of its runs. An
// occurrence is a time at which the schedule is due. A run is the first attempt for one occurrence,
// or for one manual request, together with its retries.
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

/// The retry settings of a job that sets none. `max_attempts` is the API's retry_count plus one.
inline constexpr RetryConfig kJobRetryDefaults{
    .max_attempts = 1, .min_backoff = absl::Seconds(5), .max_doublings = 5};

/// One moment, as each of the two clocks that jobs use shows it.
struct JobTime {
  /// The engine's time, which never goes back. Backoffs and deadlines use it.
  Time steady;
  /// The time of the system clock. Occurrences use it, and so do all times that users see.
  Time clock;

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
  /// The timeout of one attempt. It is zero for a job that publishes a message, and for an App
  /// Engine job that uses the default.
  Duration attempt_deadline;
  std::optional<RetryConfig> retry;
  std::variant<HttpRequest, JobMessage> target;
  /// Whether the job comes from a cron file. Such a job is deleted when the file no longer
  /// lists it.
  bool is_from_cron_file = false;
  friend bool operator==(const JobSettings&, const JobSettings&) = default;
};

/// The settings of a job, together with its parsed schedule and loaded time zone.
struct JobDefinition {
  JobSettings settings;
  Schedule schedule;
  /// The time zone, or an error if the zone of a stored job cannot be loaded on this machine.
  /// Without a zone, the schedule starts no runs.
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
  /// The time at which this run was scheduled, which each attempt reports to the receiver. It is on
  /// the system clock, while the other times of a run are steady times (see JobTime).
  Time schedule_time;
  Time begin_time;
  /// The start of the attempt in flight, or else the time at which the next attempt is due.
  Time attempt_time;
  std::int32_t failures = 0;
  std::int32_t counted_failures = 0;
  bool is_manual = false;
  /// The time until which the receiver may still be working on an attempt that has no outcome yet.
  std::optional<Time> open_until = {};
  /// Whether the job was paused after this run began. Such a run gets no further attempt unless the
  /// job is resumed.
  bool predates_pause = false;

  // The following members are not stored.
  std::uint64_t attempt = 0;  // the id of the attempt in flight, or 0 if there is none
  /// Until this time, an attempt that cannot reach the receiver is retried without being counted,
  /// because after downtime the receiver may start later than the server.
  Time waits_until = absl::InfinitePast();

  /// Returns whether a restart or failover has lost the outcome of the run's last attempt.
  [[nodiscard]] bool is_interrupted() const { return attempt == 0 && open_until.has_value(); }
};

/// Why an occurrence got no run. The numeric values are stored, so they must not change.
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

/// Returns a sentence that says how many runs were skipped, when, and why.
[[nodiscard]] std::string DescribeSkip(const JobSkip& skip, const absl::TimeZone& zone);

/// The point in time up to which a job has worked through its schedule. The next occurrence is
/// computed from this position.
struct SchedulePosition {
  /// All occurrences up to this time have been handled.
  Time after;
  /// The time zone's UTC offset at `after`, in seconds. It follows the zone rules that were loaded
  /// when the position was set.
  std::int32_t offset = 0;
  /// The highest value that `after` has had. It is later than `after` if the clock has been set
  /// back.
  Time after_max;
  /// The last occurrence that was run or skipped. It must not be repeated.
  std::optional<Time> last_occurrence;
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
  std::uint64_t consecutive_failures = 0;  // counts failed runs, not attempts
  std::vector<JobRun> runs;                // the runs that have not ended
  std::vector<JobOutcome> outcomes;        // the last few outcomes, oldest first
  std::optional<KeptResponse> last_response;
  std::optional<SchedulePosition> position;  // only records of version 1 lack it
  /// The number of skipped occurrences for each SkipReason.
  std::array<std::uint64_t, kSkipReasonNames.size()> skipped = {};
  std::vector<JobSkip> skips;  // the last few skips, oldest first
  bool was_declared = false;   // whether a configuration file has declared the job
};

/// A warning about a mistake in a job, or about an event that belongs in the log.
struct JobWarning {
  std::string_view event;  // the name of the log event; a string constant
  std::string job;
  std::string reason;
  std::string_view code = {};  // the code that `explain` shows; a string constant
  std::optional<JobSkip> skip = {};
  bool is_topic_missing = false;
};

[[nodiscard]] JobWarning UndeclaredJobWarning(const std::string& job);

struct Job {
  /// Returns when the machine must next act on this job, or the infinite future while it has to
  /// wait for an attempt in flight. The result is a steady time if the job has runs, and otherwise
  /// a time on the system clock.
  [[nodiscard]] Time DueTime() const;
  [[nodiscard]] Time DueTimeOnClock(JobTime now) const;
  /// Returns the API's schedule_time: the time of the next retry or occurrence, as of `copied_at`.
  [[nodiscard]] std::optional<Time> ScheduleTime() const;
  [[nodiscard]] bool has_open_attempt() const;
  /// Returns whether the job is enabled and either its last attempt failed or its zone is unknown.
  [[nodiscard]] bool is_failing() const;

  std::string name;
  JobDefinitionPtr definition;
  JobProgress progress;

  // The following members are not stored.
  /// The occurrences that will not happen because a clock change skips their local time, as when
  /// daylight saving time begins. Only occurrences before `progress.next_occurrence` are included.
  std::optional<Occurrences> omitted = {};
  /// An occurrence up to this time counts as missed because the server was down. The downtime lasts
  /// until the job's first attempt after the server has started.
  Time down_until = absl::InfinitePast();
  bool is_undeclared = false;  // whether the job has been removed from the configuration file
  // The remaining members are only set in the copies of a job that commands return.
  JobTime copied_at = {};
  bool is_stopped_for_disk = false;  // whether a full disk has stopped all work
  std::vector<JobWarning> warnings = {};
};

}  // namespace sluice::core

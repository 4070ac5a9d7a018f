// SPDX-License-Identifier: Apache-2.0
#pragma once

// Computes when a job is due. A schedule is either a cron expression or a phrase in App Engine's
// English format ("groc"). jobs.md and jobs-from-google.md in docs/reference describe them.
//
// Plain values and pure functions; any thread.

#include <absl/time/civil_time.h>
#include <absl/time/time.h>

#include <bitset>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::core {

using NumberSet = std::bitset<64>;

/// A schedule that is due at every instant whose local time matches its fields.
struct CalendarSchedule {
  NumberSet minutes;
  NumberSet hours;
  NumberSet days = NumberSet().set();      // 1 is the first day of the month
  NumberSet months = NumberSet().set();    // 1 is January
  NumberSet weekdays = NumberSet().set();  // 0 is Sunday
  NumberSet ordinals = NumberSet().set();  // 2 is, for example, the month's second Monday
  /// Whether it is enough for a date to be in either `days` or `weekdays`, instead of in both.
  bool matches_either_day = false;
  /// Whether the job runs exactly once despite a clock change, such as for daylight saving time. If
  /// the change skips the job's local time, the job is due right after the change. If the change
  /// repeats that time, the job is due only the first time.
  bool runs_once = false;
};

/// A schedule that is due a fixed time after the previous run has ended.
struct IntervalSchedule {
  Duration interval;
};

/// A schedule that is due at a fixed interval of elapsed time, between two local times of each day.
/// `from` and `to` are in minutes since midnight.
struct RangeSchedule {
  Duration interval;
  int from = 0;
  int to = 0;  // inclusive; if it is less than `from`, the range ends on the next day
};

/// Consecutive occurrences of a schedule. An occurrence is a time at which the schedule is due.
struct Occurrences {
  Time first;
  Time last;
  std::uint64_t count = 0;
  friend bool operator==(const Occurrences&, const Occurrences&) = default;
};

/// The word at the end of a schedule that turns on CalendarSchedule::runs_once.
inline constexpr std::string_view kRunOnceOption = "dst=once";

struct Schedule {
  /// Errors: INVALID_ARGUMENT with the reason.
  static StatusOr<Schedule> Parse(std::string_view text);

  /// Turns on CalendarSchedule::runs_once unless the schedule is really an interval, with three
  /// runs in a row that are at most an hour apart.
  void RunOnceIfFixedTimes();

  /// Returns the first due time strictly after `after`, or nothing if there is none within
  /// 40 years.
  [[nodiscard]] std::optional<Time> Next(Time after, const absl::TimeZone& zone) const;
  /// Returns the occurrences from `first` up to and including `through`, assuming that runs take no
  /// time. The cost grows with the number of days, not with the number of occurrences.
  [[nodiscard]] Occurrences From(Time first, Time through, const absl::TimeZone& zone) const;
  /// Finds the first clock change in (after, through] that skips the local time of any occurrence,
  /// and returns the skipped occurrences. Their `first` and `last` are the time of that change.
  /// Only a calendar schedule with fixed hours can have omitted occurrences.
  [[nodiscard]] std::optional<Occurrences> OmittedIn(Time after, Time through,
                                                     const absl::TimeZone& zone) const;
  /// Returns whether the schedule names certain hours of the day, so that a change of the zone
  /// rules moves its runs.
  [[nodiscard]] bool has_fixed_hours() const;
  [[nodiscard]] bool is_interval() const { return std::holds_alternative<IntervalSchedule>(rule); }
  /// Returns a warning if a clock change within the next year skips or repeats a run at a fixed
  /// hour. Otherwise returns an empty string.
  [[nodiscard]] std::string ClockChangeWarning(Time now, const absl::TimeZone& zone) const;

  std::variant<CalendarSchedule, IntervalSchedule, RangeSchedule> rule;
  bool is_cron = false;
  /// Whether the schedule uses kRunOnceOption or a shortcut such as `@daily`. Google refuses both.
  bool is_extended = false;
  /// A warning about a misleading step in a cron field, such as `*/90`, which does not mean every
  /// 90 minutes. It is empty if the schedule has no such step.
  std::string step_warning = {};
};

}  // namespace sluice::core

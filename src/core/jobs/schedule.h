// SPDX-License-Identifier: Apache-2.0
#pragma once

// When a job is due: a cron expression, or a schedule in App Engine's English format ("groc").
// docs/reference/jobs.md has both grammars.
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

#include "base/time.h"
#include "sluice/status.h"

namespace sluice::core {

using NumberSet = std::bitset<64>;

/// Due at every instant whose local time matches.
struct CalendarSchedule {
  NumberSet minutes;
  NumberSet hours;
  NumberSet days = NumberSet().set();      // of the month
  NumberSet months = NumberSet().set();    // 1 is January
  NumberSet weekdays = NumberSet().set();  // 0 is Sunday
  NumberSet ordinals = NumberSet().set();  // which occurrences of a weekday in its month
  bool matches_either_day = false;  // a date needs to be in `days` or in `weekdays`, not in both
  /// A time that a clock change omits is due right after the change, and one that it repeats is due
  /// only the first time.
  bool runs_once = false;
};

/// Due a fixed time after the previous run has ended.
struct IntervalSchedule {
  Duration interval;
};

/// Due in steps of elapsed time between two local times of each day, given in minutes.
struct RangeSchedule {
  Duration interval;
  int from = 0;
  int to = 0;  // included; before `from`, it is on the next day
};

/// Consecutive occurrences of a schedule.
struct Occurrences {
  Time first;
  Time last;
  std::uint64_t count = 0;
  friend bool operator==(const Occurrences&, const Occurrences&) = default;
};

/// The last word of a schedule that sets CalendarSchedule::runs_once.
inline constexpr std::string_view kRunOnceOption = "dst=once";

struct Schedule {
  /// Errors: INVALID_ARGUMENT with the reason.
  static StatusOr<Schedule> Parse(std::string_view text);

  /// The first due time strictly after `after`, unless there is none within 40 years.
  [[nodiscard]] std::optional<Time> Next(Time after, const absl::TimeZone& zone) const;
  /// The occurrence `first` and those that follow it up to `through`, if runs took no time. The
  /// cost grows with the number of days, not with that of the occurrences.
  [[nodiscard]] Occurrences From(Time first, Time through, const absl::TimeZone& zone) const;
  /// The runs at fixed hours that the first clock change in (after, through] omits, if any. Their
  /// time is that of the change.
  [[nodiscard]] std::optional<Occurrences> OmittedIn(Time after, Time through,
                                                     const absl::TimeZone& zone) const;
  /// Whether it names certain hours of the day, so that other zone rules move its runs.
  [[nodiscard]] bool has_fixed_hours() const;
  [[nodiscard]] bool is_interval() const { return std::holds_alternative<IntervalSchedule>(rule); }
  /// Describes a run at a fixed hour that a clock change skips or repeats within a year, or is
  /// empty.
  [[nodiscard]] std::string ClockChangeWarning(Time now, const absl::TimeZone& zone) const;

  std::variant<CalendarSchedule, IntervalSchedule, RangeSchedule> rule;
  bool is_cron = false;
  /// It has the option above or a shortcut such as `@daily`, which Google refuses.
  bool is_extended = false;
  /// Nodes before cluster format 6 cannot parse it.
  bool is_of_format_6 = false;
  /// Describes a step such as `*/90` that does not mean what it seems to, or is empty.
  std::string step_warning = {};
};

}  // namespace sluice::core

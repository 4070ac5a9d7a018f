// SPDX-License-Identifier: Apache-2.0
#pragma once

// When a job is due: a cron expression, or a schedule in App Engine's English format ("groc").
// docs/reference/jobs.md has both grammars.
//
// Plain values and pure functions; any thread.

#include <absl/time/civil_time.h>
#include <absl/time/time.h>

#include <bitset>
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

struct Schedule {
  /// Errors: INVALID_ARGUMENT with the reason.
  static StatusOr<Schedule> Parse(std::string_view text);

  /// The first due time strictly after `after`, unless there is none within 40 years.
  [[nodiscard]] std::optional<Time> Next(Time after, const absl::TimeZone& zone) const;
  /// Describes a run at a fixed hour that a clock change skips or repeats within a year, or is
  /// empty.
  [[nodiscard]] std::string ClockChangeWarning(Time now, const absl::TimeZone& zone) const;

  std::variant<CalendarSchedule, IntervalSchedule, RangeSchedule> rule;
  bool is_cron = false;
};

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#include "core/jobs/schedule.h"

#include <algorithm>

#include "base/status.h"

namespace sluice::core {
namespace {

constexpr int kSearchDays = 40 * 366;
constexpr Duration kCivilDay = absl::Hours(24);

using LocalTime = absl::TimeZone::TimeInfo;

bool IsIn(const NumberSet& set, int number) { return set[static_cast<std::size_t>(number)]; }

bool MatchesDate(const CalendarSchedule& rule, absl::CivilDay date) {
  if (!IsIn(rule.months, date.month())) return false;
  const int weekday =
      (static_cast<int>(absl::GetWeekday(date)) + 1) % 7;  // Abseil begins with Monday
  const bool has_day = IsIn(rule.days, date.day());
  const bool has_weekday =
      IsIn(rule.weekdays, weekday) && IsIn(rule.ordinals, (date.day() + 6) / 7);
  return rule.matches_either_day ? has_day || has_weekday : has_day && has_weekday;
}

/// The first matching local time in [from, to), whether or not it exists in a zone.
std::optional<absl::CivilMinute> FirstMatch(const CalendarSchedule& rule, absl::CivilMinute from,
                                            absl::CivilMinute to) {
  while (from < to) {
    if (!MatchesDate(rule, absl::CivilDay(from))) {
      from = absl::CivilDay(from) + 1;
    } else if (!IsIn(rule.hours, from.hour())) {
      from = absl::CivilHour(from) + 1;
    } else if (!IsIn(rule.minutes, from.minute())) {
      ++from;
    } else {
      return from;
    }
  }
  return std::nullopt;
}

std::optional<Time> NextOf(const CalendarSchedule& rule, Time after, const absl::TimeZone& zone) {
  // If the clock is about to be set back, local times that have passed come again.
  const int setback_seconds =
      std::max(zone.At(after).offset - zone.At(after + kCivilDay).offset, 0);
  const absl::CivilMinute from(zone.At(after).cs - setback_seconds);
  const absl::CivilMinute to = absl::CivilDay(from) + kSearchDays;
  std::optional<Time> repeated;
  for (auto local = FirstMatch(rule, from, to); local; local = FirstMatch(rule, *local + 1, to)) {
    const LocalTime instants = zone.At(*local);
    if (instants.kind == LocalTime::SKIPPED) continue;
    if (instants.pre > after) return std::min(instants.pre, repeated.value_or(instants.pre));
    if (instants.post > after && !repeated) repeated = instants.post;
  }
  return repeated;
}

std::optional<Time> NextOf(const IntervalSchedule& rule, Time after,
                           const absl::TimeZone& /*zone*/) {
  return absl::UnixEpoch() + absl::Floor(after - absl::UnixEpoch(), absl::Minutes(1)) +
         rule.interval;
}

std::optional<Time> NextOf(const RangeSchedule& rule, Time after, const absl::TimeZone& zone) {
  // FromCivil takes the end of a gap, and the earlier of two instants.
  for (absl::CivilDay date = absl::ToCivilDay(after, zone) - 1;; ++date) {
    const Time begin = absl::FromCivil(absl::CivilMinute(date) + rule.from, zone);
    if (begin > after) return begin;
    const Time end =
        absl::FromCivil(absl::CivilMinute(rule.to < rule.from ? date + 1 : date) + rule.to, zone);
    const Time next = begin + absl::Floor(after - begin, rule.interval) + rule.interval;
    if (next <= end) return next;
  }
}

}  // namespace

std::optional<Time> Schedule::Next(Time after, const absl::TimeZone& zone) const {
  return std::visit([&](const auto& each) { return NextOf(each, after, zone); }, rule);
}

std::string Schedule::ClockChangeWarning(Time now, const absl::TimeZone& zone) const {
  const auto* const calendar = std::get_if<CalendarSchedule>(&rule);
  if (calendar == nullptr || calendar->hours.count() == 24) return "";
  absl::TimeZone::CivilTransition change;
  for (Time at = now; zone.NextTransition(at, &change);) {
    at = std::max(zone.At(change.to).trans, at + absl::Seconds(1));
    if (at > now + 366 * kCivilDay) break;
    const auto [first, last] = std::minmax(change.from, change.to);
    if (const auto local =
            FirstMatch(*calendar, absl::CivilMinute(first), absl::CivilMinute(last))) {
      return fmt::format("a clock change {} the run at {}; choose another hour, or UTC",
                         change.from < change.to ? "skips" : "repeats",
                         absl::FormatCivilTime(*local));
    }
  }
  return "";
}

}  // namespace sluice::core

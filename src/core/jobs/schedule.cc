// SPDX-License-Identifier: Apache-2.0
#include "core/jobs/schedule.h"

#include <algorithm>
#include <bit>

#include "sluice/status.h"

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
    if (rule.runs_once) {
      const Time only = instants.kind == LocalTime::SKIPPED ? instants.trans : instants.pre;
      if (only > after) return only;
      continue;
    }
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

Time EndOfRange(const RangeSchedule& rule, absl::CivilDay date, const absl::TimeZone& zone) {
  return absl::FromCivil(absl::CivilMinute(rule.to < rule.from ? date + 1 : date) + rule.to, zone);
}

std::optional<Time> NextOf(const RangeSchedule& rule, Time after, const absl::TimeZone& zone) {
  // FromCivil takes the end of a gap, and the earlier of two instants.
  for (absl::CivilDay date = absl::ToCivilDay(after, zone) - 1;; ++date) {
    const Time begin = absl::FromCivil(absl::CivilMinute(date) + rule.from, zone);
    if (begin > after) return begin;
    const Time next = begin + absl::Floor(after - begin, rule.interval) + rule.interval;
    if (next <= EndOfRange(rule, date, zone)) return next;
  }
}

// The next three functions extend `all` by the occurrences up to `through` that they can count
// without a search.

void Extend(const CalendarSchedule& rule, Time through, const absl::TimeZone& zone,
            Occurrences* all) {
  const absl::TimeZone::CivilInfo begin = zone.At(all->last);
  const absl::CivilDay date(begin.cs);
  const Time end =
      std::min(through, all->last + absl::Seconds(absl::CivilSecond(date + 1) - begin.cs - 1));
  const absl::TimeZone::CivilInfo to = zone.At(end);
  if (to.offset != begin.offset || !MatchesDate(rule, date)) return;
  absl::CivilSecond last = begin.cs;
  for (int hour = begin.cs.hour(); hour <= to.cs.hour(); ++hour) {
    if (!IsIn(rule.hours, hour)) continue;
    std::uint64_t minutes = rule.minutes.to_ullong();
    if (hour == begin.cs.hour()) minutes &= ~std::uint64_t{1} << begin.cs.minute();
    if (hour == to.cs.hour()) minutes &= ~(~std::uint64_t{1} << to.cs.minute());
    if (minutes == 0) continue;
    all->count += static_cast<std::uint64_t>(std::popcount(minutes));
    last = absl::CivilMinute(absl::CivilHour(date) + hour) + (63 - std::countl_zero(minutes));
  }
  all->last += absl::Seconds(last - begin.cs);
}

void Extend(const IntervalSchedule& rule, Time through, const absl::TimeZone& /*zone*/,
            Occurrences* all) {
  const std::int64_t steps = (through - all->last) / rule.interval;
  all->count += static_cast<std::uint64_t>(steps);
  all->last += steps * rule.interval;
}

void Extend(const RangeSchedule& rule, Time through, const absl::TimeZone& zone, Occurrences* all) {
  for (absl::CivilDay date = absl::ToCivilDay(all->last, zone) - 1;; ++date) {
    const Time end = EndOfRange(rule, date, zone);
    if (end >= all->last)
      return Extend(IntervalSchedule{rule.interval}, std::min(through, end), zone, all);
  }
}

/// Calls `visit` with the time of each clock change in (after, through] and with the local times
/// before and after it, until that returns true.
template <typename Visit>
void VisitClockChanges(Time after, Time through, const absl::TimeZone& zone, Visit visit) {
  absl::TimeZone::CivilTransition change;
  for (Time at = after; zone.NextTransition(at, &change);) {
    at = std::max(zone.At(std::min(change.from, change.to)).trans, at + absl::Seconds(1));
    if (at > through || visit(at, absl::CivilMinute(change.from), absl::CivilMinute(change.to)))
      return;
  }
}

/// Whether three runs in a row are at most an hour apart, as in `*/5 1-4 * * *` or `0 0-6 * * *`.
/// Such a schedule describes a pace, which running each local time only once would break.
bool KeepsPace(const CalendarSchedule& rule) {
  constexpr std::size_t kRunsInRow = 3;
  std::size_t runs = 0;
  for (int hour = 0; hour < 2 * 24 && runs < kRunsInRow; ++hour)  // a row may cross midnight
    runs = IsIn(rule.hours, hour % 24) ? runs + rule.minutes.count() : 0;
  return runs >= kRunsInRow;
}

}  // namespace

void Schedule::RunOnceIfFixedTimes() {
  auto* const calendar = std::get_if<CalendarSchedule>(&rule);
  if (calendar != nullptr && !KeepsPace(*calendar)) calendar->runs_once = true;
}

std::optional<Time> Schedule::Next(Time after, const absl::TimeZone& zone) const {
  return std::visit([&](const auto& each) { return NextOf(each, after, zone); }, rule);
}

Occurrences Schedule::From(Time first, Time through, const absl::TimeZone& zone) const {
  Occurrences all{first, first, 0};
  for (std::optional<Time> next = first; next && *next <= through; next = Next(all.last, zone)) {
    all.last = *next;
    ++all.count;
    std::visit([&](const auto& each) { Extend(each, through, zone, &all); }, rule);
  }
  return all;
}

bool Schedule::has_fixed_hours() const {
  if (const auto* range = std::get_if<RangeSchedule>(&rule))
    return range->interval > absl::Hours(1);
  const auto* const calendar = std::get_if<CalendarSchedule>(&rule);
  return calendar != nullptr && calendar->hours.count() < 24;
}

std::optional<Occurrences> Schedule::OmittedIn(Time after, Time through,
                                               const absl::TimeZone& zone) const {
  const auto* const calendar = std::get_if<CalendarSchedule>(&rule);
  if (calendar == nullptr || !has_fixed_hours()) return std::nullopt;
  std::optional<Occurrences> omitted;
  VisitClockChanges(after, through, zone, [&](Time at, auto from, auto to) {
    std::uint64_t count = 0;
    for (auto local = FirstMatch(*calendar, from, to); local;
         local = FirstMatch(*calendar, *local + 1, to)) {
      ++count;
    }
    // One of them runs right after the change, unless the job is due then anyway.
    if (count > 0 && calendar->runs_once && !FirstMatch(*calendar, to, to + 1)) --count;
    if (count > 0) omitted = {at, at, count};
    return count > 0;
  });
  return omitted;
}

std::string Schedule::ClockChangeWarning(Time now, const absl::TimeZone& zone) const {
  const auto* const calendar = std::get_if<CalendarSchedule>(&rule);
  if (calendar == nullptr || !has_fixed_hours() || calendar->runs_once) return "";
  std::string warning;
  VisitClockChanges(now, now + 366 * kCivilDay, zone, [&](Time /*at*/, auto from, auto to) {
    const auto local = FirstMatch(*calendar, std::min(from, to), std::max(from, to));
    if (!local) return false;
    warning = fmt::format(
        "a clock change {} the run at {}; to run exactly once, append \"{}\" to the schedule, or "
        "choose another hour or UTC",
        from < to ? "skips" : "repeats", absl::FormatCivilTime(*local), kRunOnceOption);
    return true;
  });
  return warning;
}

}  // namespace sluice::core

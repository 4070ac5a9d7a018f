// SPDX-License-Identifier: Apache-2.0
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <vector>

#include "base/text.h"
#include "core/jobs/schedule_parsers.h"
#include "sluice/status.h"

namespace sluice::core {
namespace {

constexpr int kMinutesPerDay = 24 * 60;
constexpr Duration kGrocIntervalMax = absl::Hours(40 * 365 * 24);

using WordNumber = std::optional<unsigned>;

WordNumber OrdinalOf(std::string_view word) {
  constexpr std::array<std::string_view, 10> kOrdinals = {
      "1st", "2nd", "3rd", "4th", "5th", "first", "second", "third", "fourth", "fifth"};
  const auto found = std::ranges::find(kOrdinals, word);
  return found == kOrdinals.end() ? WordNumber()
                                  : static_cast<unsigned>(found - kOrdinals.begin()) % 5 + 1;
}
WordNumber DayOfMonthOf(std::string_view word) {
  const WordNumber day = ParseNumber<unsigned>(word);
  return day >= 1U && day <= 31U ? day : std::nullopt;
}
WordNumber WeekdayOf(std::string_view word) { return NumberOfName(word, kWeekdayNames, 0); }
WordNumber MonthOf(std::string_view word) { return NumberOfName(word, kMonthNames, 1); }

class GrocParser {
 public:
  explicit GrocParser(const std::string& text) {
    words_ = absl::StrSplit(absl::StrReplaceAll(text, {{",", " , "}}), ' ', absl::SkipEmpty());
  }

  StatusOr<Schedule> Parse() {
    const bool is_every = Take("every");
    const bool is_interval =
        is_every && (ParseNumber<unsigned>(Peek()) || Peek() == "minute" || Peek() == "hour");
    StatusOr<Schedule> schedule = is_interval ? ParseInterval() : ParseCalendar(is_every);
    return schedule.ok() && !Peek().empty() ? Expected("the end") : schedule;
  }

 private:
  [[nodiscard]] std::string_view Peek() const {
    return next_ < words_.size() ? words_[next_] : std::string_view();
  }
  bool Take(std::string_view word) {
    const bool is_next = Peek() == word;
    if (is_next) ++next_;
    return is_next;
  }
  [[nodiscard]] Status Expected(std::string_view what) const {
    return Peek().empty() ? InvalidArgument("expected {} at the end", what)
                          : InvalidArgument("expected {} instead of \"{}\"", what, Peek());
  }

  StatusOr<NumberSet> ParseList(WordNumber (*number_of)(std::string_view), std::string_view what) {
    NumberSet set;
    do {
      const WordNumber number = number_of(Peek());
      if (!number) return Expected(what);
      set.set(*number);
      ++next_;
    } while (Take(","));
    return set;
  }

  /// Returns the minutes since midnight.
  StatusOr<int> ParseTimeOfDay() {
    const std::string_view word = Peek();
    const std::size_t colon = word.find(':');
    const unsigned hour = ParseNumber<unsigned>(word.substr(0, colon)).value_or(24);
    const unsigned minute = ParseNumber<unsigned>(word.substr(colon + 1)).value_or(60);
    if (colon > 2 || word.size() != colon + 3 || hour > 23 || minute > 59)
      return Expected("a time from 00:00 to 23:59");
    ++next_;
    return static_cast<int>(hour * 60 + minute);
  }

  StatusOr<Schedule> ParseInterval() {
    const WordNumber count = ParseNumber<unsigned>(Peek());
    if (count == 0U) return Expected("a positive number");
    if (count) ++next_;
    const bool is_hours = Take("hours") || Take("hour");
    if (!is_hours && !Take("minutes") && !Take("minute") && !Take("mins") && !Take("min"))
      return Expected("minutes or hours");
    RangeSchedule range{absl::Minutes(count.value_or(1)) * (is_hours ? 60 : 1), 0,
                        kMinutesPerDay - 1};
    if (range.interval > kGrocIntervalMax)
      return InvalidArgument("the interval is longer than 40 years");
    if (Take("synchronized")) {
      if (absl::Minutes(kMinutesPerDay) % range.interval == absl::ZeroDuration())
        return Schedule{range};
      return InvalidArgument("a synchronized interval must divide 24 hours");
    }
    if (!Take("from")) return Schedule{IntervalSchedule{range.interval}};
    SLUICE_ASSIGN_OR_RETURN(range.from, ParseTimeOfDay());
    if (!Take("to")) return Expected("\"to\"");
    SLUICE_ASSIGN_OR_RETURN(range.to, ParseTimeOfDay());
    return Schedule{range};
  }

  StatusOr<NumberSet> ParseMonths() {
    if (Take("month")) return NumberSet().set();
    NumberSet of_quarter = NumberSet().set(1);
    if (OrdinalOf(Peek())) {
      SLUICE_ASSIGN_OR_RETURN(of_quarter, ParseList(OrdinalOf, "an ordinal"));
      if (of_quarter[4] || of_quarter[5]) return InvalidArgument("a quarter has three months");
      if (!Take("month") || !Take("of") || !Take("quarter"))
        return Expected("\"month of quarter\"");
    } else if (!Take("quarter")) {
      return ParseList(MonthOf, "a month, \"month\" or \"quarter\"");
    }
    return of_quarter | of_quarter << 3 | of_quarter << 6 | of_quarter << 9;
  }

  Status ParseDays(bool is_every, CalendarSchedule* rule) {
    if (!is_every && !OrdinalOf(Peek())) {
      SLUICE_ASSIGN_OR_RETURN(
          rule->days,
          ParseList(DayOfMonthOf, "\"every\", an ordinal up to 5th, or a day up to 31"));
      return Peek() == "of" ? Status() : Expected("\"of\"");
    }
    if (!is_every) {
      SLUICE_ASSIGN_OR_RETURN(rule->ordinals, ParseList(OrdinalOf, "an ordinal up to 5th"));
    }
    if (Take("day")) {
      std::swap(rule->days, rule->ordinals);
      return {};
    }
    SLUICE_ASSIGN_OR_RETURN(rule->weekdays, ParseList(WeekdayOf, "\"day\" or a weekday"));
    return {};
  }

  StatusOr<Schedule> ParseCalendar(bool is_every) {
    CalendarSchedule rule;
    SLUICE_RETURN_IF_ERROR(ParseDays(is_every, &rule));
    if (Take("of")) {
      SLUICE_ASSIGN_OR_RETURN(rule.months, ParseMonths());
    }
    SLUICE_ASSIGN_OR_RETURN(const int minutes, ParseTimeOfDay());
    rule.hours.set(static_cast<std::size_t>(minutes / 60));
    rule.minutes.set(static_cast<std::size_t>(minutes % 60));
    return Schedule{rule};
  }

  std::vector<std::string> words_;
  std::size_t next_ = 0;
};

}  // namespace

StatusOr<Schedule> ParseGroc(const std::string& text) { return GrocParser(text).Parse(); }

}  // namespace sluice::core

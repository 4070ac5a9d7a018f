// SPDX-License-Identifier: Apache-2.0
#include <absl/strings/str_split.h>

#include <vector>

#include "base/text.h"
#include "core/jobs/schedule_parsers.h"
#include "sluice/status.h"

namespace sluice::core {
namespace {

struct CronField {
  std::string_view noun;
  unsigned min;
  unsigned max;
  NumberSet CalendarSchedule::* set;
  std::span<const std::string_view> names = {};
};

constexpr std::array<CronField, 5> kCronFields = {{
    {"minute", 0, 59, &CalendarSchedule::minutes},
    {"hour", 0, 23, &CalendarSchedule::hours},
    {"day", 1, 31, &CalendarSchedule::days},
    {"month", 1, 12, &CalendarSchedule::months, kMonthNames},
    {"weekday", 0, 7, &CalendarSchedule::weekdays, kWeekdayNames},
}};

StatusOr<unsigned> ParseCronValue(const CronField& field, std::string_view text) {
  std::optional<unsigned> number = ParseNumber<unsigned>(text);
  if (!number) number = NumberOfName(text, field.names, field.min);
  if (number && *number >= field.min && *number <= field.max) return *number;
  return InvalidArgument("the {} \"{}\" is not {}a number from {} to {}", field.noun, text,
                         field.names.empty() ? "" : "a name or ", field.min, field.max);
}

/// People write `*/90` for "every 90 minutes", but a step only selects values of its own field.
std::string StepWarning(const CronField& field, std::string_view item, unsigned step) {
  const unsigned size = field.set == &CalendarSchedule::weekdays ? 7 : field.max - field.min + 1;
  if (step <= size / 2 || step == size) return "";
  const bool has_interval = field.max == 59 || field.max == 23;
  return fmt::format(
      "\"{0}\" does not mean every {1} {2}s: a step begins again at {2} {3}, so it selects only "
      "{2} "
      "{3}{4}{5}",
      item, step, field.noun, field.min,
      step < size ? fmt::format(" and {} {}", field.noun, field.min + step) : "",
      has_interval ? fmt::format("; for an interval, write \"every {} {}s\"", step, field.noun)
                   : "");
}

/// `*`, `N` or `A-B`, each with an optional `/STEP`.
Status AddCronItem(const CronField& field, std::string_view item, NumberSet* set,
                   Schedule* schedule) {
  const std::size_t slash = item.find('/');
  const std::string_view range = item.substr(0, slash);
  const unsigned step =
      slash == item.npos ? 1 : ParseNumber<unsigned>(item.substr(slash + 1)).value_or(0);
  if (step == 0) return InvalidArgument("the step in \"{}\" is not a positive number", item);
  unsigned first = field.min;
  unsigned last = field.max;
  if (range != "*") {
    const std::size_t dash = range.find('-');
    SLUICE_ASSIGN_OR_RETURN(first, ParseCronValue(field, range.substr(0, dash)));
    if (dash != range.npos) {
      SLUICE_ASSIGN_OR_RETURN(last, ParseCronValue(field, range.substr(dash + 1)));
    } else if (slash == item.npos) {
      last = first;
    }
  }
  if (range == "*" && schedule->step_warning.empty())
    schedule->step_warning = StepWarning(field, item, step);
  if (field.set == &CalendarSchedule::weekdays && last == 0 && first > 0)  // such as SAT-SUN
    last = field.max;
  if (last < first)
    return InvalidArgument("the range \"{}\" descends; write two ranges with a comma", range);
  for (std::size_t number = first; number <= last; number += step) set->set(number);
  return {};
}

}  // namespace

StatusOr<Schedule> ParseCron(const std::string& text) {
  const std::vector<std::string> words = absl::StrSplit(text, ' ', absl::SkipEmpty());
  if (words.size() != kCronFields.size()) {
    return InvalidArgument(
        "a cron expression has five fields (minute, hour, day, month, weekday), not {}",
        words.size());
  }
  Schedule schedule{.is_cron = true};
  auto& rule = std::get<CalendarSchedule>(schedule.rule);
  for (std::size_t i = 0; i < words.size(); ++i) {
    NumberSet& set = (rule.*kCronFields[i].set).reset();
    const std::vector<std::string> items = absl::StrSplit(words[i], ',');
    for (const std::string& item : items)
      SLUICE_RETURN_IF_ERROR(AddCronItem(kCronFields[i], item, &set, &schedule));
  }
  if (rule.weekdays[7]) rule.weekdays.set(0);
  rule.matches_either_day = words[2] != "*" && words[4] != "*";
  return schedule;
}

}  // namespace sluice::core

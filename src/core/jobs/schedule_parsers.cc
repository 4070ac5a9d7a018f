// SPDX-License-Identifier: Apache-2.0
#include "core/jobs/schedule_parsers.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <utility>

#include "sluice/status.h"

namespace sluice::core {
namespace {

/// Those of crontab(5), except `@reboot`.
constexpr std::pair<std::string_view, const char*> kCronShortcuts[] = {
    {"@hourly", "0 * * * *"},  {"@daily", "0 0 * * *"},   {"@midnight", "0 0 * * *"},
    {"@weekly", "0 0 * * 0"},  {"@monthly", "0 0 1 * *"}, {"@yearly", "0 0 1 1 *"},
    {"@annually", "0 0 1 1 *"}};

StatusOr<Schedule> ParseShortcut(std::string_view word) {
  for (const auto& [name, expression] : kCronShortcuts) {
    if (word == name) return ParseCron(expression);
  }
  return InvalidArgument("\"{}\" is not one of @hourly, @daily, @weekly, @monthly and @yearly",
                         word);
}

}  // namespace

StatusOr<Schedule> Schedule::Parse(std::string_view text) {
  constexpr std::size_t kScheduleBytesMax = 1000;
  if (text.size() > kScheduleBytesMax)
    return InvalidArgument("a schedule has at most {} characters", kScheduleBytesMax);
  std::string words = absl::AsciiStrToLower(std::string(text));
  std::ranges::replace_if(words, absl::ascii_isspace, ' ');
  absl::RemoveExtraAsciiWhitespace(&words);
  const std::size_t last_word = words.rfind(' ') + 1;
  const bool runs_once = words.substr(last_word) == kRunOnceOption;
  if (runs_once) words.resize(std::max<std::size_t>(last_word, 1) - 1);
  if (words.find('=') != std::string::npos || words.find("dst") != std::string::npos) {
    return InvalidArgument(
        "the only option is \"{}\", as the last word; the time zone is a field of its own",
        kRunOnceOption);
  }
  const bool is_shortcut = words.starts_with('@');
  const bool is_english = words.starts_with("every") || words.find(':') != std::string::npos ||
                          words.find(" of ") != std::string::npos;
  StatusOr<Schedule> schedule = is_shortcut  ? ParseShortcut(words)
                                : is_english ? ParseGroc(words)
                                             : ParseCron(words);
  if (!schedule.ok()) return schedule;
  schedule->is_extended = runs_once || is_shortcut;
  if (!runs_once) return schedule;
  auto* const calendar = std::get_if<CalendarSchedule>(&schedule->rule);
  if (calendar == nullptr || !schedule->has_fixed_hours()) {
    return InvalidArgument(
        "\"{}\" is for runs at fixed hours; this schedule keeps its pace when clocks change",
        kRunOnceOption);
  }
  calendar->runs_once = true;
  return schedule;
}

}  // namespace sluice::core

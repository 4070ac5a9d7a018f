// SPDX-License-Identifier: Apache-2.0
#include "base/value_text.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "base/duration_text.h"
#include "base/text.h"

namespace sluice {
namespace {

struct Unit {
  std::string_view suffix;
  Duration span;
};

const std::vector<Unit>& Units() {
  static const std::vector<Unit> units = {
      {"d", absl::Hours(24)},  {"h", absl::Hours(1)},         {"m", absl::Minutes(1)},
      {"s", absl::Seconds(1)}, {"ms", absl::Milliseconds(1)}, {"us", absl::Microseconds(1)},
  };
  return units;
}

}  // namespace

StatusOr<bool> ParseBool(std::string_view text) {
  if (text == "true") return true;
  if (text == "false") return false;
  return InvalidArgument("\"{}\" is not true or false", text);
}

StatusOr<std::int64_t> ParseInteger(std::string_view text, std::int64_t min, std::int64_t max) {
  const auto value = ParseNumber<std::int64_t>(text);
  if (!value) {
    return InvalidArgument("\"{}\" is not a whole number; the range is {} to {}", text, min, max);
  }
  if (*value < min || *value > max) {
    return InvalidArgument("{} is outside {} to {}", *value, min, max);
  }
  return *value;
}

StatusOr<double> ParseDouble(std::string_view text, double min, double max) {
  const auto value = ParseNumber<double>(text);
  if (!value || !std::isfinite(*value)) {
    return InvalidArgument("\"{}\" is not a number; the range is {} to {}", text, min, max);
  }
  if (*value < min || *value > max) {
    return InvalidArgument("{} is outside {} to {}", *value, min, max);
  }
  return *value;
}

StatusOr<double> ParseRate(std::string_view text, double min, double max) {
  constexpr std::pair<std::string_view, double> kSecondsByUnit[] = {
      {"", 1}, {"/s", 1}, {"/m", 60}, {"/h", 3600}, {"/d", 86'400}};
  const std::string_view number = text.substr(0, text.find('/'));
  const auto* const unit = std::ranges::find(kSecondsByUnit, text.substr(number.size()),
                                             &std::pair<std::string_view, double>::first);
  const StatusOr<double> count = ParseDouble(number, std::numeric_limits<double>::lowest(),
                                             std::numeric_limits<double>::max());
  if (unit == std::end(kSecondsByUnit) || !count.ok()) {
    return InvalidArgument(
        "\"{}\" is not a rate such as 5/s, 260/m, 100/h or 2000/d, or a number per second", text);
  }
  const double rate = *count / unit->second;
  if (rate >= min && rate <= max) return rate;
  return InvalidArgument("{} is outside {} to {} per second", text, min, max);
}

StatusOr<Duration> ParseDuration(std::string_view text, Duration min, Duration max) {
  const std::optional<Duration> parsed = ParseDurationText(text);
  if (!parsed || *parsed < absl::ZeroDuration() || *parsed == absl::InfiniteDuration()) {
    return InvalidArgument(
        "\"{}\" is not a duration; write a number and a unit (us, ms, s, m, h, d), such as 10s or "
        "1h30m",
        text);
  }
  const Duration total = absl::Trunc(*parsed, absl::Microseconds(1));
  if (total < min || total > max) {
    return InvalidArgument("{} is outside {} to {}", text, DurationText(min),
                           max == absl::InfiniteDuration() ? "unlimited" : DurationText(max));
  }
  return total;
}

std::string DurationText(Duration span) {
  if (span == absl::ZeroDuration()) return "0s";
  for (const Unit& unit : Units()) {
    if (span % unit.span == absl::ZeroDuration()) {
      return fmt::format("{}{}", span / unit.span, unit.suffix);
    }
  }
  return fmt::format("{}us", ToMicros(span));
}

StatusOr<Time> ParseTime(std::string_view text) {
  Time time;
  const bool is_date = text.size() == std::string_view("2030-01-31").size();
  if (!absl::ParseTime(is_date ? "%E4Y-%m-%d" : absl::RFC3339_full,
                       absl::string_view(text.data(), text.size()), &time, nullptr) ||
      time == absl::InfiniteFuture() || time == absl::InfinitePast()) {
    return InvalidArgument(
        "\"{}\" is not a time; write it as 2030-01-31T10:00:00Z, or as 2030-01-31 for midnight UTC",
        text);
  }
  return FloorToMicros(time);
}

std::string TimeText(Time time) {
  return absl::FormatTime("%Y-%m-%d%ET%H:%M:%E*SZ", time, absl::UTCTimeZone());
}

std::string PortableTimeText(Time time, std::string_view utc) {
  std::string text = absl::FormatTime("%Y-%m-%d%ET%H:%M:%E9S", time, absl::UTCTimeZone());
  while (text.ends_with("000")) text.resize(text.size() - 3);
  if (text.ends_with('.')) text.pop_back();
  return text.append(utc);
}

std::vector<std::string_view> ChoiceNames(std::string_view choices) {
  std::vector<std::string_view> names;
  while (!choices.empty()) {
    const std::size_t end = std::min(choices.find('|'), choices.size());
    names.push_back(choices.substr(0, end));
    choices.remove_prefix(std::min(end + 1, choices.size()));
  }
  return names;
}

StatusOr<std::size_t> ParseChoice(std::string_view text, std::string_view choices) {
  const std::vector<std::string_view> names = ChoiceNames(choices);
  const auto found = std::ranges::find(names, text);
  if (found == names.end()) return InvalidArgument("\"{}\" is not one of {}", text, choices);
  return static_cast<std::size_t>(found - names.begin());
}

}  // namespace sluice

// SPDX-License-Identifier: Apache-2.0
#include "front/json/json_times.h"

#include <algorithm>
#include <chrono>

#include "base/text.h"
#include "fmt/format.h"

namespace sluice::front {
namespace {

constexpr std::int64_t kTimestampSecondsMin = -62'135'596'800;  // 0001-01-01T00:00:00Z
constexpr std::int64_t kTimestampSecondsMax = 253'402'300'799;  // 9999-12-31T23:59:59Z
constexpr std::int64_t kDurationSecondsMax = 315'576'000'000;   // 10,000 years
constexpr std::int32_t kNanosPerSecond = 1'000'000'000;
constexpr std::size_t kNanosDigits = 9;
constexpr std::int64_t kSecondsPerDay = 86'400;

bool IsDigits(std::string_view text) {
  return !text.empty() &&
         std::all_of(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; });
}

/// The digits after a decimal point; those beyond the ninth are ignored.
std::int32_t Nanos(std::string_view digits) {
  std::int32_t nanos = 0;
  for (std::size_t i = 0; i < kNanosDigits; ++i) {
    nanos = nanos * 10 + (i < digits.size() ? digits[i] - '0' : 0);
  }
  return nanos;
}

/// Parses an empty text, or '.' and up to nine digits.
std::optional<std::int32_t> ParseFraction(std::string_view text) {
  if (text.empty()) return 0;
  text.remove_prefix(1);
  if (text.size() > kNanosDigits || !IsDigits(text)) return std::nullopt;
  return Nanos(text);
}

/// Appends three, six or nine digits after a '.', or nothing for zero.
void AppendFraction(std::int32_t nanos, std::string* out) {
  if (nanos == 0) return;
  constexpr std::int32_t kMicro = 1000;
  constexpr std::int32_t kMilli = 1'000'000;
  if (nanos % kMilli == 0) {
    *out += fmt::format(".{:03}", nanos / kMilli);
  } else if (nanos % kMicro == 0) {
    *out += fmt::format(".{:06}", nanos / kMicro);
  } else {
    *out += fmt::format(".{:09}", nanos);
  }
}

/// Reads the parts of a timestamp from left to right. A mismatch shows in is_complete().
class TimestampScanner {
 public:
  explicit TimestampScanner(std::string_view text) : rest_(text) {}

  bool Skip(char c) {
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  std::string_view Digits(std::size_t count_max) {
    const auto digits = rest_.substr(0, std::min(count_max, rest_.find_first_not_of("0123456789")));
    rest_.remove_prefix(digits.size());
    ok_ = ok_ && !digits.empty();
    return digits;
  }
  /// A number up to `max`, with or without leading zeros, and the separator after it, if any.
  int Number(int max, char separator = '\0') {
    int value = 0;
    for (const char c : Digits(max > 99 ? 4 : 2)) value = value * 10 + (c - '0');
    ok_ = ok_ && value <= max && (separator == '\0' || Skip(separator));
    return value;
  }
  /// HH:MM, in seconds.
  int HoursAndMinutes() {
    const int hours = Number(23, ':');
    return hours * 3600 + Number(59) * 60;
  }
  [[nodiscard]] bool is_complete() const { return ok_ && rest_.empty(); }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace

std::optional<SecondsAndNanos> ParseJsonTimestamp(std::string_view text) {
  TimestampScanner in(text);
  const std::chrono::year_month_day date{
      std::chrono::year(in.Number(9999, '-')),
      std::chrono::month(static_cast<unsigned>(in.Number(12, '-'))),
      std::chrono::day(static_cast<unsigned>(in.Number(31, 'T')))};
  SecondsAndNanos time{.seconds = in.HoursAndMinutes()};
  if (!in.Skip(':')) return std::nullopt;
  time.seconds += in.Number(59);
  if (in.Skip('.')) time.nanos = Nanos(in.Digits(text.size()));
  if (in.Skip('+')) {
    time.seconds -= in.HoursAndMinutes();
  } else if (in.Skip('-')) {
    time.seconds += in.HoursAndMinutes();
  } else if (!in.Skip('Z')) {
    return std::nullopt;
  }
  if (!in.is_complete() || !date.ok() || date.year() == std::chrono::year(0)) return std::nullopt;
  time.seconds += std::chrono::sys_days(date).time_since_epoch().count() * kSecondsPerDay;
  return time;
}

std::optional<SecondsAndNanos> ParseJsonDuration(std::string_view text) {
  if (!text.ends_with('s')) return std::nullopt;
  text.remove_suffix(1);
  const bool is_negative = text.starts_with('-');
  if (is_negative) text.remove_prefix(1);
  const std::size_t dot = std::min(text.find('.'), text.size());
  const std::string_view whole = text.substr(0, dot);
  const auto seconds = IsDigits(whole) ? ParseNumber<std::int64_t>(whole) : std::nullopt;
  const std::optional<std::int32_t> nanos = ParseFraction(text.substr(dot));
  if (!seconds || !nanos || *seconds > kDurationSecondsMax) return std::nullopt;
  if (is_negative) return SecondsAndNanos{-*seconds, -*nanos};
  return SecondsAndNanos{*seconds, *nanos};
}

bool AppendJsonTimestamp(SecondsAndNanos time, std::string* out) {
  if (time.seconds < kTimestampSecondsMin || time.seconds > kTimestampSecondsMax ||
      time.nanos < 0 || time.nanos >= kNanosPerSecond) {
    return false;
  }
  const std::chrono::sys_seconds at{std::chrono::seconds(time.seconds)};
  const auto day = std::chrono::floor<std::chrono::days>(at);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss clock(at - day);
  *out += fmt::format("\"{:04}-{:02}-{:02}T{:02}:{:02}:{:02}", static_cast<int>(date.year()),
                      static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                      clock.hours().count(), clock.minutes().count(), clock.seconds().count());
  AppendFraction(time.nanos, out);
  *out += "Z\"";
  return true;
}

bool AppendJsonDuration(SecondsAndNanos time, std::string* out) {
  // Before the signs are removed: the smallest numbers have no positive counterpart.
  if (time.seconds < -kDurationSecondsMax || time.nanos <= -kNanosPerSecond) return false;
  const bool is_negative = time.seconds < 0 || time.nanos < 0;
  const std::int64_t seconds = is_negative ? -time.seconds : time.seconds;
  const std::int32_t nanos = is_negative ? -time.nanos : time.nanos;
  // The two parts must not have different signs.
  if (seconds < 0 || seconds > kDurationSecondsMax || nanos < 0 || nanos >= kNanosPerSecond) {
    return false;
  }
  *out += fmt::format("\"{}{}", is_negative ? "-" : "", seconds);
  AppendFraction(nanos, out);
  *out += "s\"";
  return true;
}

}  // namespace sluice::front

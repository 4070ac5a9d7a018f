// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parsers and formatters for values in flags, environment variables, the configuration file and
// requests of the admin API. Messages have the text and what is allowed; the caller adds where the
// value was.
//
// Pure functions; any thread.
// Failure: INVALID_ARGUMENT.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice {

/// Only `true` and `false`: YAML parsers disagree about `yes` and `on`.
StatusOr<bool> ParseBool(std::string_view text);

StatusOr<std::int64_t> ParseInteger(std::string_view text, std::int64_t min, std::int64_t max);
/// Finite numbers only.
StatusOr<double> ParseDouble(std::string_view text, double min, double max);

/// `5/s`, `260/m`, `100/h`, `2000/d`, or a plain number per second. Returns the rate per second,
/// which `min` and `max` limit.
StatusOr<double> ParseRate(std::string_view text, double min, double max);

/// A number and a unit, or several in a row: `10s`, `250ms`, `1h30m`, `10d`.
/// Units: us, ms, s, m, h, d. A bare `0` is zero; any other bare number is refused.
StatusOr<Duration> ParseDuration(std::string_view text, Duration min, Duration max);
/// What ParseDuration reads as the same value.
[[nodiscard]] std::string DurationText(Duration span);

/// RFC 3339 with a zone, such as `2030-01-31T10:00:00Z`, or a date, which means midnight UTC.
StatusOr<Time> ParseTime(std::string_view text);
[[nodiscard]] std::string TimeText(Time time);
/// With 0, 3, 6 or 9 decimals, as in the JSON of Protocol Buffers, because some parsers read no
/// others. `utc` is `Z` or `+00:00`.
[[nodiscard]] std::string PortableTimeText(Time time, std::string_view utc = "Z");

/// The names in `choices`, which has them as `sync|os`.
[[nodiscard]] std::vector<std::string_view> ChoiceNames(std::string_view choices);
/// The index of `text` among them.
StatusOr<std::size_t> ParseChoice(std::string_view text, std::string_view choices);

// The parsers with their range, for the rows of option tables.
inline auto IntegerIn(std::int64_t min, std::int64_t max) {
  return [=](std::string_view text) { return ParseInteger(text, min, max); };
}
inline auto DoubleIn(double min, double max) {
  return [=](std::string_view text) { return ParseDouble(text, min, max); };
}
inline auto RateIn(double min, double max) {
  return [=](std::string_view text) { return ParseRate(text, min, max); };
}
inline auto DurationIn(Duration min, Duration max) {
  return [=](std::string_view text) { return ParseDuration(text, min, max); };
}

}  // namespace sluice

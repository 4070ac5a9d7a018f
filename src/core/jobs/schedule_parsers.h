// SPDX-License-Identifier: Apache-2.0
#pragma once

// The two parsers behind Schedule::Parse. Their input is in lower case, with single spaces.
//
// Pure functions; any thread. Failure: INVALID_ARGUMENT.

#include <array>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/jobs/schedule.h"

namespace sluice::core {

inline constexpr std::array<std::string_view, 7> kWeekdayNames = {
    "sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"};
inline constexpr std::array<std::string_view, 12> kMonthNames = {
    "january", "february", "march",     "april",   "may",      "june",
    "july",    "august",   "september", "october", "november", "december"};

/// The number of a name, which may be cut to three letters. The first name has the number `first`.
[[nodiscard]] inline std::optional<unsigned> NumberOfName(std::string_view word,
                                                          std::span<const std::string_view> names,
                                                          unsigned first) {
  for (const std::string_view name : names) {
    if (word == name || word == name.substr(0, 3)) return first;
    ++first;
  }
  return std::nullopt;
}

StatusOr<Schedule> ParseCron(const std::string& text);
StatusOr<Schedule> ParseGroc(const std::string& text);

}  // namespace sluice::core

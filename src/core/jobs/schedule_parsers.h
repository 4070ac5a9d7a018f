// SPDX-License-Identifier: Apache-2.0
#pragma once

// The two parsers behind Schedule::Parse. They expect text in lower case, with single spaces.
//
// Pure functions; any thread. Failure: INVALID_ARGUMENT for text that is not a valid schedule.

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

/// Returns the position of `word` in `names`, counting from `first`. The word may be a full name or
/// its first three letters.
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

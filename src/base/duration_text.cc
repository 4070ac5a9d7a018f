// SPDX-License-Identifier: Apache-2.0
#include "base/duration_text.h"

#include <string>

namespace sluice {

std::optional<Duration> ParseDurationText(std::string_view text) {
  constexpr std::string_view kNumber = "0123456789.";
  constexpr int kHoursPerDay = 24;
  if (Duration whole; absl::ParseDuration(std::string(text), &whole)) return whole;

  // Abseil has no unit for days, so it gets the terms one by one.
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) text.remove_prefix(1);
  Duration total;
  do {
    const std::size_t unit = text.find_first_not_of(kNumber);
    if (unit == 0 || unit == std::string_view::npos) return std::nullopt;
    std::string term(text.substr(0, text.find_first_of(kNumber, unit)));
    text.remove_prefix(term.size());
    const bool is_days = term.back() == 'd';
    if (is_days) term.back() = 'h';
    Duration value;
    if (!absl::ParseDuration(term, &value)) return std::nullopt;
    total += is_days ? value * kHoursPerDay : value;
  } while (!text.empty());
  return is_negative ? -total : total;
}

}  // namespace sluice

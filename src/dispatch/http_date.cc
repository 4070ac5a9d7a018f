// SPDX-License-Identifier: Apache-2.0
#include "dispatch/http_date.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/time/civil_time.h"
#include "base/text.h"

namespace sluice::dispatch {
namespace {

constexpr std::array<std::string_view, 7> kWeekdayNames = {
    "MONDAY", "TUESDAY", "WEDNESDAY", "THURSDAY", "FRIDAY", "SATURDAY", "SUNDAY"};
constexpr std::array<std::string_view, 12> kMonthNames = {
    "JANUARY", "FEBRUARY", "MARCH",     "APRIL",   "MAY",      "JUNE",
    "JULY",    "AUGUST",   "SEPTEMBER", "OCTOBER", "NOVEMBER", "DECEMBER"};

struct ZoneNames {
  int hours;  // ahead of UTC
  std::string_view names;
};
/// The abbreviations that HTTP clients commonly know. Each has a space on both sides.
constexpr std::array kZoneNames = std::to_array<ZoneNames>({
    {-12, " IDLW "},
    {-11, " NT "},
    {-10, " HST CAT AHST "},
    {-9, " YST HDT "},
    {-8, " PST YDT "},
    {-7, " MST PDT "},
    {-6, " CST MDT "},
    {-5, " EST CDT "},
    {-4, " AST EDT "},
    {-3, " ADT "},
    {-1, " WAT "},
    {0, " GMT UTC UT WET Z "},
    {1, " BST CET MET MEWT FWT "},
    {2, " EET CEST MEST MESZ FST "},
    {7, " WAST "},
    {8, " CCT WADT "},
    {9, " JST "},
    {10, " EAST GST "},
    {11, " EADT "},
    {12, " NZT NZST IDLE "},
    {13, " NZDT "},
});

/// Returns the position of `word` in `names`, from 1. The word may be a name's first three letters.
template <std::size_t kCount>
std::optional<int> NumberOfName(std::string_view word,
                                const std::array<std::string_view, kCount>& names) {
  const auto found = std::ranges::find_if(
      names, [word](std::string_view name) { return word == name || word == name.substr(0, 3); });
  if (found == names.end()) return std::nullopt;
  return static_cast<int>(found - names.begin()) + 1;
}

/// The parts of a date that have been found so far. Each Add method returns false if it cannot
/// place its argument.
struct DateParts {
  std::optional<int> year;
  std::optional<int> month;
  std::optional<int> day;
  std::optional<Duration> time;
  std::optional<Duration> zone;

  [[nodiscard]] bool has_day_and_time() const { return year && month && day && time; }

  bool AddWord(const std::string& word) {
    if (NumberOfName(word, kWeekdayNames)) return true;
    if (!month && (month = NumberOfName(word, kMonthNames))) return true;
    const auto* const named = std::ranges::find_if(
        kZoneNames, [&](const ZoneNames& each) { return each.names.contains(' ' + word + ' '); });
    if (named == kZoneNames.end()) return false;
    zone = zone.value_or(absl::Hours(named->hours));
    return true;
  }

  /// `sign` is the character before the digits.
  bool AddDigits(char sign, std::string_view digits) {
    const std::optional<int> number = ParseNumber<int>(digits);
    const bool is_signed = sign == '+' || sign == '-';
    // An offset beats the name of a zone, as in JavaScript's `GMT+0100`.
    if (is_signed && (number ? digits.size() == 4 && *number <= 1400 : time.has_value())) {
      const std::optional<Duration> offset =
          ParseClock(number ? std::string(digits).insert(2, ":") : std::string(digits));
      if (offset) zone = sign == '+' ? *offset : -*offset;
      return offset.has_value();
    }
    if (!number) return !time && (time = ParseClock(std::string(digits)));
    if (!day && *number >= 1 && *number <= 31) {
      day = number;
    } else if (!year && digits.size() <= 4) {
      year = *number >= 100 ? *number : *number + (*number > 70 ? 1900 : 2000);
    } else {
      return false;
    }
    return true;
  }

  static std::optional<Duration> ParseClock(const std::string& text) {
    for (const char* format : {"%H:%M:%S", "%H:%M"}) {
      if (Time time; absl::ParseTime(format, text, &time, nullptr)) return time - absl::UnixEpoch();
    }
    return std::nullopt;
  }
};

}  // namespace

std::optional<Time> ParseHttpDate(std::string_view text) {
  constexpr std::string_view kLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
  const std::string upper = absl::AsciiStrToUpper(std::string(text));
  DateParts date;
  for (std::size_t at = 0; at < upper.size();) {
    if (!absl::ascii_isalnum(static_cast<unsigned char>(upper[at]))) {
      ++at;
      continue;
    }
    const bool is_word = kLetters.contains(upper[at]);
    const std::string part =
        upper.substr(at, upper.find_first_not_of(is_word ? kLetters : "0123456789:", at) - at);
    if (!(is_word ? date.AddWord(part) : date.AddDigits(at > 0 ? upper[at - 1] : ' ', part))) {
      // Anything may follow a date with a zone, such as a comment or a repetition of the header.
      if (date.has_day_and_time() && date.zone) break;
      return std::nullopt;
    }
    at += part.size();
  }
  if (!date.year || !date.month || !date.day || !date.time) return std::nullopt;
  return absl::FromCivil(absl::CivilDay(*date.year, *date.month, *date.day), absl::UTCTimeZone()) +
         *date.time - date.zone.value_or(absl::ZeroDuration());
}

}  // namespace sluice::dispatch

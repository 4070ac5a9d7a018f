// SPDX-License-Identifier: Apache-2.0
#include "admin/explain/stable_words.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include "absl/strings/ascii.h"

namespace sluice::admin {
namespace {

constexpr std::size_t kHexIdLettersMin = 6;
constexpr std::size_t kMixedCaseIdLettersMin = 12;
/// Of a word inside an id, such as `order` in `order-17`.
constexpr std::size_t kWordInIdLettersMin = 4;

constexpr std::array<std::string_view, 21> kDateWords{
    "Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun", "Jan", "Feb", "Mar", "Apr",
    "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec", "AM",  "PM"};
/// The ends of names whose value is an id, whatever it looks like.
constexpr std::array<std::string_view, 8> kIdLabels{
    "requestid", "reqid", "traceid", "spanid", "correlationid", "incidentid", "uuid", "nonce"};

bool IsAsciiByte(char c) { return absl::ascii_isascii(static_cast<unsigned char>(c)); }
bool IsNameByte(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
         std::string_view("_-.+@").find(c) != std::string_view::npos;
}

/// The parts of `text` between `separators` that are not empty.
std::vector<std::string_view> PartsBetween(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(separators), text.size());
    if (end > 0) parts.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return parts;
}

std::size_t CountCapitals(std::string_view part) {
  return static_cast<std::size_t>(std::ranges::count_if(part, absl::ascii_isupper));
}

bool LooksGenerated(std::string_view part) {
  if (std::ranges::any_of(part, absl::ascii_isdigit)) return true;
  if (part.size() >= kHexIdLettersMin && std::ranges::all_of(part, absl::ascii_isxdigit)) {
    return true;
  }
  // More capitals than a name in camel case has.
  const std::size_t capitals = CountCapitals(part);
  return part.size() >= kMixedCaseIdLettersMin && capitals * 4 > part.size() &&
         capitals < part.size();
}

bool IsWordInId(std::string_view part) {
  const std::size_t capitals = CountCapitals(part);
  return part.size() >= kWordInIdLettersMin && (capitals == 0 || capitals == part.size()) &&
         !LooksGenerated(part) && !std::ranges::all_of(part, absl::ascii_isxdigit);
}

/// `name` is like `missing_field`, `items.0.price` or `req_8fK2-x`.
void AddWordsOfName(std::string_view name, std::vector<std::string>* words) {
  if (name.find('@') != std::string_view::npos) return;
  const std::vector<std::string_view> parts = PartsBetween(name, "_-.+");
  const bool is_id = std::ranges::any_of(parts, LooksGenerated);
  for (const std::string_view part : parts) {
    if (is_id ? IsWordInId(part) : std::ranges::count(kDateWords, part) == 0) {
      words->emplace_back(part);
    }
  }
}

/// Whether `words` end with `request_id`, `Request ID`, `traceId` or the like.
bool EndsWithIdLabel(const std::vector<std::string>& words) {
  std::string end = words.size() > 1 ? words[words.size() - 2] + words.back() : words.back();
  absl::AsciiStrToLower(&end);
  return std::ranges::any_of(kIdLabels,
                             [&end](std::string_view label) { return end.ends_with(label); });
}

}  // namespace

std::vector<std::string> StableWords(std::string_view text) {
  std::vector<std::string> words;
  bool is_after_label = false;
  while (!text.empty()) {
    const bool is_ascii = IsAsciiByte(text.front());
    const auto end = is_ascii ? std::ranges::find_if_not(text, IsNameByte)
                              : std::ranges::find_if(text, IsAsciiByte);
    const std::string_view run(text.begin(), end);
    // JSON writes the letters of other scripts as `\u00e4`, which is not a number.
    constexpr std::size_t kEscapeBytes = 6;
    if (text.starts_with("\\u") && text.size() >= kEscapeBytes) {
      words.emplace_back(text.substr(0, kEscapeBytes));
      text.remove_prefix(kEscapeBytes);
      continue;
    }
    text.remove_prefix(std::max<std::size_t>(run.size(), 1));
    if (run.empty() || std::exchange(is_after_label, false)) continue;
    const std::size_t count = words.size();
    if (is_ascii) {
      AddWordsOfName(run, &words);
    } else {
      words.emplace_back(run);
    }
    is_after_label = words.size() > count && EndsWithIdLabel(words);
  }
  return words;
}

}  // namespace sluice::admin

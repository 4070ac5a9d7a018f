// SPDX-License-Identifier: Apache-2.0
#include "cli/common/display.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "base/counted.h"
#include "base/text.h"

namespace sluice::cli {
namespace {

constexpr std::size_t kPreviewBytesMax = 60;
constexpr Duration kWholeDay = absl::Hours(24);
constexpr Duration kLongSpanMin = absl::Hours(48);

/// Bell to carriage return, and escape, are the control characters that texts have.
bool OccursInText(char c) {
  return static_cast<unsigned char>(c) >= ' ' || (c >= '\a' && c <= '\r') || c == '\x1b';
}

}  // namespace

std::string FromBase64(const std::string& base64) {
  std::string bytes;
  return absl::Base64Unescape(base64, &bytes) ? bytes : std::string();
}

std::string BinarySizeText(std::size_t bytes) { return "binary data, " + Counted(bytes, "byte"); }

bool IsBinaryData(std::string_view bytes) {
  if (!std::ranges::all_of(bytes, &OccursInText)) return true;
  std::size_t invalid = 0;
  for (std::string_view rest = bytes; !rest.empty();) {
    const std::size_t length = Utf8Length(rest);
    if (length == 0) ++invalid;
    rest.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return invalid * 2 > bytes.size();
}

std::string DataText(const std::string& base64) {
  std::string bytes = FromBase64(base64);
  if (!IsBinaryData(bytes)) return bytes;
  return fmt::format("{} (base64) {}", BinarySizeText(bytes.size()), base64);
}

std::string DataPreview(const std::string& base64) {
  std::string bytes = FromBase64(base64);
  if (IsBinaryData(bytes)) return BinarySizeText(bytes.size());
  if (bytes.size() <= kPreviewBytesMax) return bytes;
  // Does not end within a character.
  std::size_t end = kPreviewBytesMax;
  constexpr std::size_t kContinuationBytesMax = 3;
  while (end > kPreviewBytesMax - kContinuationBytesMax &&
         (static_cast<unsigned char>(bytes[end]) >> 6) == 2) {
    --end;
  }
  return bytes.substr(0, end) + "...";
}

std::string AttributesText(const std::optional<Attributes>& attributes) {
  std::string text;
  if (!attributes) return text;
  for (const auto& [name, value] : *attributes) text += fmt::format("  {}={}", name, value);
  return text;
}

std::string RateText(double per_second) {
  if (per_second == std::floor(per_second)) return fmt::format("{:.0f}", per_second);
  return per_second < 0.05 ? fmt::format("{:.1g}", per_second) : fmt::format("{:.1f}", per_second);
}

std::string RateText(double effective, double configured) {
  if (effective >= configured) return RateText(configured);
  return fmt::format("{} of {}", RateText(effective), RateText(configured));
}

std::string AgeCell(Duration age) {
  if (age < kLongSpanMin) return absl::FormatDuration(absl::Trunc(age, absl::Seconds(1)));
  return fmt::format("{}d{}h", age / kWholeDay, absl::ToInt64Hours(age % kWholeDay));
}

std::string WaitText(std::string explanation) {
  // Only the spans after these words are rewritten, because a key or a task may be named "72h".
  for (const std::string_view lead : {"Z (in ", " has been blocked for "}) {
    for (std::size_t at = 0; (at = explanation.find(lead, at)) != std::string::npos;) {
      at += lead.size();
      const std::string word = explanation.substr(at, explanation.find_first_of(") ", at) - at);
      Duration span;
      if (!absl::ParseDuration(word, &span) || span < kLongSpanMin) continue;
      explanation.replace(at, word.size(),
                          fmt::format("{:.0f} days", absl::FDivDuration(span, kWholeDay)));
    }
  }
  return explanation;
}

}  // namespace sluice::cli

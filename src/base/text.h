// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parses numbers, UTF-8 and percent-encoding in untrusted text.
//
// Pure functions; any thread. Failure: nullopt for invalid text.

#include <charconv>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

namespace sluice {

/// Parses all of `text` as a decimal number with an optional '-'. Returns nullopt if it is not one
/// or out of range.
template <typename Number>
[[nodiscard]] std::optional<Number> ParseNumber(std::string_view text) {
  Number number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

/// `text` without the spaces, tabs and carriage returns at its ends.
[[nodiscard]] std::string_view Trimmed(std::string_view text);

/// Whether `text` has the form `NAME@DOMAIN`.
[[nodiscard]] bool IsEmailAddress(std::string_view text);

/// The length of the UTF-8 character at the start of `text`, or zero if it is invalid: overlong
/// forms, surrogates and code points above U+10FFFF are. Requires: `text` is not empty.
[[nodiscard]] std::size_t Utf8Length(std::string_view text);
[[nodiscard]] bool IsUtf8(std::string_view text);
/// The code point of the UTF-8 character at the start of `text`, or the first byte if it is
/// invalid. Requires: `text` is not empty.
[[nodiscard]] char32_t CodePoint(std::string_view text);
/// Appends a code point up to U+10FFFF. A surrogate gives three bytes that are not valid UTF-8.
void AppendUtf8(char32_t code, std::string* out);
/// `text` with `replacement` for each byte that is not UTF-8. The result ends before the first
/// character that would make it longer than `bytes_max`.
[[nodiscard]] std::string ValidUtf8(std::string_view text, std::string_view replacement,
                                    std::size_t bytes_max = std::string::npos);

/// Decodes `%XX`. Returns nullopt for an incomplete or invalid escape.
[[nodiscard]] std::optional<std::string> DecodePercent(std::string_view text);

/// Unreserved characters of RFC 3986 besides letters and digits.
inline constexpr std::string_view kUnreservedMarks = "-_.~";
/// Appends `text` with all characters except ASCII letters, digits and `marks` as `%XX`.
void AppendPercentEncoded(std::string_view text, std::string_view marks, std::string* out);
/// Returns `text` with all but the unreserved characters as `%XX`.
[[nodiscard]] std::string PercentEncoded(std::string_view text);

}  // namespace sluice

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds the boundaries of records in the text of a file. Most files have one record for each line.
// Others are a sequence of JSON values, independent of line breaks: an array, indented objects, or
// texts after record separators (RFC 7464). Everything that may occur between values is skipped, so
// that reading can resume after any value without the text before it.
//
// Threading: one thread. Failure: none; text that is not a value becomes a record that is not JSON.

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace sluice::sink_runner {

enum class Framing : std::uint8_t { kUnknown, kLines, kValues, kCsv };

/// The number of bytes that is always enough for FramingOf.
inline constexpr std::size_t kFramingBytes = 4096;

/// Detects the framing of JSON from the first line that is not blank. `is_whole` means that the
/// text is complete. Returns kValues only for text that cannot be a file with one record for each
/// line.
[[nodiscard]] Framing FramingOf(std::string_view head, bool is_whole);

/// The characters that may occur between values, including the brackets of an enclosing array.
inline constexpr std::string_view kBetweenValues = " \t\r\n,[]\x1e";

/// Finds the end of a JSON value in text that arrives in parts. Considers only brackets and quotes.
class ValueScanner {
 public:
  /// Returns the end of the value in `text` from `at`, or npos if the value continues after `text`;
  /// the next call then continues it. After the end of a value the next call begins a new one.
  std::size_t FindEnd(std::string_view text, std::size_t at);
  [[nodiscard]] bool is_inside() const { return is_inside_; }

 private:
  std::size_t End(std::size_t at);

  bool is_inside_ = false;  // a value has begun
  bool is_quoted_ = false;
  bool is_escaped_ = false;
  std::size_t depth_ = 0;
};

}  // namespace sluice::sink_runner

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts text files to UTF-8. The byte-order mark alone tells the encoding: Windows programs
// write one before UTF-16, and often before UTF-8. Text without a mark is taken to be UTF-8.
//
// Threading: a decoder belongs to one thread; the functions are pure.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice {

inline constexpr std::string_view kUtf8ByteOrderMark = "\xef\xbb\xbf";

/// kOtherWide, which is refused, is UTF-32, or UTF-16 without a mark.
enum class TextEncoding : std::uint8_t { kUtf8, kUtf16Little, kUtf16Big, kOtherWide };

/// The reason for refusing kOtherWide, to follow the name of the file.
inline constexpr std::string_view kIsOtherWideText =
    "has zero bytes, like UTF-16 without a byte-order mark or UTF-32; save it as UTF-8";

struct DetectedEncoding {
  TextEncoding encoding = TextEncoding::kUtf8;
  std::size_t mark_bytes = 0;  // length of the byte-order mark, which is not part of the text
};

/// DetectTextEncoding needs at most this many bytes.
inline constexpr std::size_t kEncodingProbeBytes = 4;

/// The encoding that the byte-order mark names. Text without a mark is kOtherWide if one of its
/// first two bytes is zero.
[[nodiscard]] DetectedEncoding DetectTextEncoding(std::string_view head);

/// Converts UTF-16 in pieces of any size.
class Utf16Decoder {
 public:
  explicit Utf16Decoder(bool is_big_endian) : is_big_endian_(is_big_endian) {}

  /// Appends complete characters to `out`. An unpaired surrogate becomes invalid UTF-8, so that a
  /// later check reports its line.
  void Read(std::string_view bytes, std::string* out);
  /// Appends an incomplete character at the end of the input, as invalid UTF-8.
  void End(std::string* out);

 private:
  [[nodiscard]] char16_t UnitAt(std::size_t index) const;

  bool is_big_endian_;
  std::string pending_;  // between calls, the bytes of an incomplete character
};

/// Converts the content of a file to UTF-8 without a byte-order mark. Text in an unknown encoding
/// is unchanged. Lines that end in a carriage return alone get a line feed instead. Errors:
/// INVALID_ARGUMENT for kOtherWide.
StatusOr<std::string> TextFileToUtf8(std::string_view bytes);

/// The number of the first line that is not UTF-8, counted from one.
[[nodiscard]] std::optional<std::size_t> FirstInvalidUtf8Line(std::string_view text);

}  // namespace sluice

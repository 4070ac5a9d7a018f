// SPDX-License-Identifier: Apache-2.0
#include "base/text_encoding.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/text.h"

namespace sluice {
namespace {

constexpr std::uint32_t kSurrogates = 0xD800;
constexpr std::uint32_t kLowSurrogates = 0xDC00;
constexpr std::uint32_t kSurrogatesEnd = 0xE000;
constexpr std::uint32_t kBeyondOneUnit = 0x10000;

/// In the form of UTF-8, which a surrogate is not.
void AppendCharacter(std::uint32_t c, std::string* out) {
  const auto tail = [c](int shift) { return static_cast<char>(0x80U | ((c >> shift) & 0x3FU)); };
  if (c < 0x80) {
    out->push_back(static_cast<char>(c));
  } else if (c < 0x800) {
    out->append({static_cast<char>(0xC0U | (c >> 6)), tail(0)});
  } else if (c < kBeyondOneUnit) {
    out->append({static_cast<char>(0xE0U | (c >> 12)), tail(6), tail(0)});
  } else {
    out->append({static_cast<char>(0xF0U | (c >> 18)), tail(12), tail(6), tail(0)});
  }
}

}  // namespace

DetectedEncoding DetectTextEncoding(std::string_view head) {
  using namespace std::string_view_literals;
  if (head.starts_with(kUtf8ByteOrderMark)) return {TextEncoding::kUtf8, kUtf8ByteOrderMark.size()};
  if (head.starts_with("\xff\xfe\0\0"sv) || head.starts_with("\0\0\xfe\xff"sv)) {
    return {TextEncoding::kUtf32, 4};
  }
  if (head.starts_with("\xff\xfe"sv)) return {TextEncoding::kUtf16Little, 2};
  if (head.starts_with("\xfe\xff"sv)) return {TextEncoding::kUtf16Big, 2};
  if (head.size() < 2) return {};
  const auto is_ascii = [](unsigned char c) { return c > 0 && c < 0x80; };
  if (is_ascii(head[0]) && head[1] == 0) {
    const bool is_wide = head.size() >= 4 && head[2] == 0 && head[3] == 0;
    return {is_wide ? TextEncoding::kUtf32 : TextEncoding::kUtf16Little, 0};
  }
  if (head[0] == 0 && is_ascii(head[1])) return {TextEncoding::kUtf16Big, 0};
  return {};
}

void Utf16Decoder::Read(std::string_view bytes, std::string* out) {
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (!std::exchange(has_half_, !has_half_)) {
      half_ = byte;
      continue;
    }
    const unsigned high = is_big_endian_ ? half_ : byte;
    const unsigned low = is_big_endian_ ? byte : half_;
    Take(static_cast<char16_t>(high << 8 | low), out);
  }
}

void Utf16Decoder::Take(char16_t unit, std::string* out) {
  const bool is_low = unit >= kLowSurrogates && unit < kSurrogatesEnd;
  if (const std::uint32_t high = std::exchange(high_, 0); high != 0) {
    if (is_low) {
      return AppendCharacter(
          kBeyondOneUnit + ((high - kSurrogates) << 10) + (unit - kLowSurrogates), out);
    }
    AppendCharacter(high, out);
  }
  if (unit >= kSurrogates && unit < kLowSurrogates) {
    high_ = unit;
  } else {
    AppendCharacter(unit, out);
  }
}

void Utf16Decoder::End(std::string* out) {
  if (high_ != 0) AppendCharacter(std::exchange(high_, 0), out);
  if (std::exchange(has_half_, false)) out->push_back('\xff');
}

StatusOr<std::string> TextFileToUtf8(std::string_view bytes) {
  const DetectedEncoding start = DetectTextEncoding(bytes.substr(0, kEncodingProbeBytes));
  bytes.remove_prefix(start.mark_bytes);
  if (start.encoding == TextEncoding::kUtf32) {
    return InvalidArgument("it is UTF-32; save it as UTF-8");
  }
  std::string text;
  if (start.encoding == TextEncoding::kUtf8) {
    text = bytes;
  } else {
    Utf16Decoder reader(start.encoding == TextEncoding::kUtf16Big);
    text.reserve(bytes.size() / 2);
    reader.Read(bytes, &text);
    reader.End(&text);
  }
  // Backwards, since a carriage return belongs to the line feed that follows it.
  bool precedes_line_feed = false;
  for (auto c = text.rbegin(); c != text.rend(); ++c) {
    if (*c != '\r') {
      precedes_line_feed = *c == '\n';
    } else if (!precedes_line_feed) {
      *c = '\n';
    }
  }
  return text;
}

std::optional<std::size_t> FirstInvalidUtf8Line(std::string_view text) {
  std::size_t end = 0;  // of what is UTF-8
  while (end < text.size()) {
    const std::size_t length = Utf8Length(text.substr(end));
    if (length == 0) {
      return 1 + static_cast<std::size_t>(std::count(text.begin(), text.begin() + end, '\n'));
    }
    end += length;
  }
  return std::nullopt;
}

}  // namespace sluice

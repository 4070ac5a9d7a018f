// SPDX-License-Identifier: Apache-2.0
#include "front/json/json_strings.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <limits>

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "fmt/format.h"

namespace sluice::front {
namespace {

struct Range {
  char32_t first;
  char32_t last;
};

// Characters beyond ASCII that protobuf escapes: controls, and those without a shape of their own.
constexpr std::array<Range, 15> kEscaped = {{{0x0080, 0x009F},
                                             {0x00AD, 0x00AD},
                                             {0x0600, 0x0603},
                                             {0x06DD, 0x06DD},
                                             {0x070F, 0x070F},
                                             {0x17B4, 0x17B5},
                                             {0x200B, 0x200F},
                                             {0x2028, 0x202E},
                                             {0x2060, 0x2064},
                                             {0x206A, 0x206F},
                                             {0xFEFF, 0xFEFF},
                                             {0xFFF9, 0xFFFB},
                                             {0x1D173, 0x1D17A},
                                             {0xE0001, 0xE0001},
                                             {0xE0020, 0xE007F}}};

bool IsEscaped(char32_t c) {
  return std::any_of(kEscaped.begin(), kEscaped.end(),
                     [c](const Range& range) { return c >= range.first && c <= range.last; });
}

void AppendEscape(char32_t c, std::string* out) {
  constexpr char32_t kBeyondOneUnit = 0x10000;
  if (c >= kBeyondOneUnit) {
    AppendEscape(0xD800 + ((c - kBeyondOneUnit) >> 10), out);
    c = 0xDC00 + (c & 0x3FFU);
  }
  *out += fmt::format("\\u{:04x}", static_cast<std::uint32_t>(c));
}

void AppendAsciiEscape(char c, std::string* out) {
  constexpr std::string_view kNamed = "\b\t\n\f\r\"\\";
  constexpr std::string_view kLetters = "btnfr\"\\";
  const std::size_t named = kNamed.find(c);
  if (named == std::string_view::npos) return AppendEscape(static_cast<unsigned char>(c), out);
  *out += '\\';
  *out += kLetters[named];
}

constexpr bool IsPlain(unsigned char c) {
  return c >= 0x20 && c < 0x7F && c != '"' && c != '\\' && c != '<' && c != '>';
}

constexpr auto kIsPlain = [] {
  std::array<bool, 256> table{};
  for (std::size_t i = 0; i < table.size(); ++i) table[i] = IsPlain(static_cast<unsigned char>(i));
  return table;
}();

// The six bits of a character, and flags: which alphabet it belongs to, if not to both.
constexpr unsigned kIsStandard = 0x40;
constexpr unsigned kIsUrlSafe = 0x80;
constexpr unsigned kIsInvalid = kIsStandard | kIsUrlSafe;
constexpr auto kBase64 = [] {
  std::array<std::uint8_t, 256> table{};
  table.fill(kIsInvalid);
  constexpr std::string_view kCommon =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
  for (std::size_t i = 0; i < kCommon.size(); ++i) {
    table[static_cast<unsigned char>(kCommon[i])] = static_cast<std::uint8_t>(i);
  }
  table['+'] = 62 | kIsStandard;
  table['/'] = 63 | kIsStandard;
  table['-'] = 62 | kIsUrlSafe;
  table['_'] = 63 | kIsUrlSafe;
  return table;
}();

}  // namespace

bool AppendJsonString(std::string_view text, std::string* out) {
  *out += '"';
  while (!text.empty()) {
    std::size_t plain = 0;
    while (plain < text.size() && kIsPlain[static_cast<unsigned char>(text[plain])]) ++plain;
    out->append(text.substr(0, plain));
    text.remove_prefix(plain);
    if (text.empty()) break;
    const std::size_t length = Utf8Length(text);
    if (length == 0) return false;
    const std::string_view character = text.substr(0, length);
    text.remove_prefix(length);
    if (length == 1) {
      AppendAsciiEscape(character.front(), out);
    } else if (const char32_t c = CodePoint(character); IsEscaped(c)) {
      AppendEscape(c, out);
    } else {
      out->append(character);
    }
  }
  *out += '"';
  return true;
}

void AppendJsonBytes(std::string_view bytes, std::string* out) {
  *out += '"';
  *out += absl::Base64Escape({bytes.data(), bytes.size()});
  *out += '"';
}

bool AppendFromBase64(std::string_view text, std::string* out) {
  if (text.size() % 4 == 0 && text.ends_with('=')) text.remove_suffix(text.ends_with("==") ? 2 : 1);
  const std::size_t begin = out->size();
  const std::size_t rest = text.size() % 4;  // characters of the last, incomplete group
  if (rest == 1) return false;
  out->resize(begin + text.size() / 4 * 3 + (rest == 0 ? 0 : rest - 1));
  char* to = out->data() + begin;
  const auto* from = reinterpret_cast<const unsigned char*>(text.data());
  const unsigned char* const end = from + (text.size() - rest);
  unsigned flags = 0;
  for (; from != end; from += 4, to += 3) {
    const unsigned a = kBase64[from[0]];
    const unsigned b = kBase64[from[1]];
    const unsigned c = kBase64[from[2]];
    const unsigned d = kBase64[from[3]];
    flags |= a | b | c | d;
    to[0] = static_cast<char>(a << 2 | (b & 0x3FU) >> 4);
    to[1] = static_cast<char>(b << 4 | (c & 0x3FU) >> 2);
    to[2] = static_cast<char>(c << 6 | (d & 0x3FU));
  }
  if (rest != 0) {
    const unsigned a = kBase64[from[0]];
    const unsigned b = kBase64[from[1]];
    const unsigned c = rest == 3 ? kBase64[from[2]] : 0;
    flags |= a | b | c;
    to[0] = static_cast<char>(a << 2 | (b & 0x3FU) >> 4);
    if (rest == 3) to[1] = static_cast<char>(b << 4 | (c & 0x3FU) >> 2);
    const unsigned unused = rest == 3 ? c & 0x3U : b & 0xFU;
    if (unused != 0) return false;
  }
  return (flags & kIsInvalid) != kIsInvalid;
}

void AppendJsonDouble(double value, std::string* out) {
  std::array<char, 32> text;
  constexpr int kDigits = std::numeric_limits<double>::digits10;
  auto written =
      std::to_chars(text.begin(), text.end(), value, std::chars_format::general, kDigits);
  double again = 0;
  std::from_chars(text.begin(), written.ptr, again);
  if (again != value) {
    written =
        std::to_chars(text.begin(), text.end(), value, std::chars_format::general, kDigits + 2);
  }
  out->append(text.begin(), written.ptr);
}

}  // namespace sluice::front

// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <boost/locale/utf.hpp>
#include <iterator>

namespace sluice {
namespace {

namespace utf = boost::locale::utf;
using Utf8 = utf::utf_traits<char>;

int HexValue(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

}  // namespace

std::string_view Trimmed(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r";
  text = text.substr(0, text.find_last_not_of(kBlanks) + 1);  // npos + 1 is 0
  return text.empty() ? text : text.substr(text.find_first_not_of(kBlanks));
}

bool IsEmailAddress(std::string_view text) {
  const std::size_t at = text.find('@');
  return at != std::string_view::npos && at != 0 && at + 1 < text.size() && at == text.rfind('@') &&
         text.find_first_of(" \t\r\n") == std::string_view::npos;
}

std::size_t Utf8Length(std::string_view text) {
  auto end = text.begin();
  const bool is_valid = utf::is_valid_codepoint(Utf8::decode(end, text.end()));
  return is_valid ? static_cast<std::size_t>(end - text.begin()) : 0;
}

bool IsUtf8(std::string_view text) {
  while (!text.empty()) {
    const bool is_ascii = static_cast<unsigned char>(text.front()) < 0x80;
    const std::size_t length = is_ascii ? 1 : Utf8Length(text);
    if (length == 0) return false;
    text.remove_prefix(length);
  }
  return true;
}

char32_t CodePoint(std::string_view text) {
  auto end = text.begin();
  const utf::code_point code = Utf8::decode(end, text.end());
  return utf::is_valid_codepoint(code) ? code : static_cast<unsigned char>(text.front());
}

void AppendUtf8(char32_t code, std::string* out) { Utf8::encode(code, std::back_inserter(*out)); }

std::string ValidUtf8(std::string_view text, std::string_view replacement, std::size_t bytes_max) {
  std::string valid;
  while (!text.empty()) {
    const std::size_t length = Utf8Length(text);
    const std::string_view character = length == 0 ? replacement : text.substr(0, length);
    if (valid.size() + character.size() > bytes_max) break;
    valid += character;
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return valid;
}

std::optional<std::string> DecodePercent(std::string_view text) {
  if (text.find('%') == std::string_view::npos) return std::string(text);
  std::string decoded;
  decoded.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      decoded += text[i];
      continue;
    }
    const int high = text.size() - i > 2 ? HexValue(text[i + 1]) : -1;
    const int low = high >= 0 ? HexValue(text[i + 2]) : -1;
    if (low < 0) return std::nullopt;
    decoded += static_cast<char>(high * 16 + low);
    i += 2;
  }
  return decoded;
}

std::string PercentEncoded(std::string_view text) {
  std::string encoded;
  AppendPercentEncoded(text, kUnreservedMarks, &encoded);
  return encoded;
}

void AppendPercentEncoded(std::string_view text, std::string_view marks, std::string* out) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  out->reserve(out->size() + text.size());
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (absl::ascii_isalnum(byte) || marks.find(c) != std::string_view::npos) {
      out->push_back(c);
    } else {
      out->append({'%', kDigits[byte >> 4], kDigits[byte & 0xF]});
    }
  }
}

}  // namespace sluice

// SPDX-License-Identifier: Apache-2.0
#include "base/printable.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"

namespace sluice {
namespace {

bool IsControl(char32_t code) { return code < 0x20 || (code >= 0x7F && code < 0xA0); }

/// Line and paragraph separator, and Unicode's Bidi_Control.
bool MovesText(char32_t code) {
  return (code >= 0x2028 && code <= 0x202E) || (code >= 0x2066 && code <= 0x2069) ||
         code == 0x200E || code == 0x200F || code == 0x061C;
}

void AppendEscape(char32_t code, std::string* out) {
  switch (code) {
    case '\n':
      *out += "\\n";
      break;
    case '\r':
      *out += "\\r";
      break;
    case '\t':
      *out += "\\t";
      break;
    default:
      *out += code < 0x80 ? fmt::format("\\x{:02x}", static_cast<unsigned>(code))
                          : fmt::format("\\u{:04x}", static_cast<unsigned>(code));
  }
}

}  // namespace

std::string Printable(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const std::size_t length = Utf8Length(text);
    if (length == 0) {
      out += fmt::format("\\x{:02x}", static_cast<unsigned char>(text.front()));
      text.remove_prefix(1);
      continue;
    }
    const char32_t code = CodePoint(text);
    if (IsControl(code) || MovesText(code)) {
      AppendEscape(code, &out);
    } else {
      out += text.substr(0, length);
    }
    text.remove_prefix(length);
  }
  return out;
}

std::string PrintableLines(std::string_view text) {
  std::string out;
  for (std::size_t end = text.find('\n'); end != std::string_view::npos; end = text.find('\n')) {
    out += Printable(text.substr(0, end));
    out += '\n';
    text.remove_prefix(end + 1);
  }
  return out += Printable(text);
}

std::string PrintableJson(std::string_view json) {
  std::string out;
  out.reserve(json.size());
  while (!json.empty()) {
    const std::size_t length = std::max<std::size_t>(Utf8Length(json), 1);
    const char32_t code = CodePoint(json);
    // Smaller ones are the line breaks between values; the serializer escapes those in strings.
    const bool is_escaped = code >= 0x7F && (IsControl(code) || MovesText(code));
    out += is_escaped ? fmt::format("\\u{:04x}", static_cast<unsigned>(code))
                      : std::string(json.substr(0, length));
    json.remove_prefix(length);
  }
  return out;
}

}  // namespace sluice

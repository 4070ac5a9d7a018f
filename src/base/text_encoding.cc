// SPDX-License-Identifier: Apache-2.0
#include "base/text_encoding.h"

#include <algorithm>
#include <boost/locale/utf.hpp>

#include "base/text.h"

namespace sluice {

DetectedEncoding DetectTextEncoding(std::string_view head) {
  using namespace std::string_view_literals;
  if (head.starts_with(kUtf8ByteOrderMark)) return {TextEncoding::kUtf8, kUtf8ByteOrderMark.size()};
  if (head.starts_with("\xff\xfe\0\0"sv)) return {TextEncoding::kOtherWide, 4};
  if (head.starts_with("\xff\xfe"sv)) return {TextEncoding::kUtf16Little, 2};
  if (head.starts_with("\xfe\xff"sv)) return {TextEncoding::kUtf16Big, 2};
  if (head.substr(0, 2).find('\0') != std::string_view::npos) return {TextEncoding::kOtherWide, 0};
  return {};
}

char16_t Utf16Decoder::UnitAt(std::size_t index) const {
  const unsigned first = static_cast<unsigned char>(pending_[2 * index]);
  const unsigned second = static_cast<unsigned char>(pending_[(2 * index) + 1]);
  return static_cast<char16_t>(is_big_endian_ ? first << 8U | second : second << 8U | first);
}

void Utf16Decoder::Read(std::string_view bytes, std::string* out) {
  namespace utf = boost::locale::utf;
  pending_ += bytes;
  std::u16string units(pending_.size() / 2, 0);
  for (std::size_t i = 0; i < units.size(); ++i) units[i] = UnitAt(i);
  auto next = units.cbegin();
  for (;;) {
    auto end = next;
    const utf::code_point code = utf::utf_traits<char16_t>::decode(end, units.cend());
    if (code == utf::incomplete) break;
    const bool is_unpaired = code == utf::illegal;
    AppendUtf8(is_unpaired ? *next : code, out);
    next = is_unpaired ? next + 1 : end;
  }
  pending_.erase(0, 2 * static_cast<std::size_t>(next - units.cbegin()));
}

void Utf16Decoder::End(std::string* out) {
  if (pending_.size() >= 2) AppendUtf8(UnitAt(0), out);
  if (pending_.size() % 2 == 1) out->push_back('\xff');
  pending_.clear();
}

StatusOr<std::string> TextFileToUtf8(std::string_view bytes) {
  const DetectedEncoding start = DetectTextEncoding(bytes.substr(0, kEncodingProbeBytes));
  bytes.remove_prefix(start.mark_bytes);
  if (start.encoding == TextEncoding::kOtherWide) {
    return InvalidArgument("it {}", kIsOtherWideText);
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

// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/loose_match.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <cstring>

#include "base/text.h"

namespace sluice::admin {
namespace {

/// Every `step`th character from `first` to `last` is a capital, `offset` before its small letter.
struct Capitals {
  std::uint32_t first, last, step, offset;
};
constexpr auto kCapitals = std::to_array<Capitals>({
    {'A', 'Z', 1, 0x20},
    // Latin letters with accents.
    {0xC0, 0xD6, 1, 0x20},
    {0xD8, 0xDE, 1, 0x20},
    {0x100, 0x136, 2, 1},
    {0x139, 0x147, 2, 1},
    {0x14A, 0x176, 2, 1},
    {0x179, 0x17D, 2, 1},
    {0x218, 0x21A, 2, 1},
    // Greek and Cyrillic letters.
    {0x391, 0x3AB, 1, 0x20},
    {0x400, 0x40F, 1, 0x50},
    {0x410, 0x42F, 1, 0x20},
});

std::uint32_t ToSmallLetter(std::uint32_t code) {
  for (const Capitals& range : kCapitals) {
    if (code < range.first) break;
    if (code <= range.last && (code - range.first) % range.step == 0) return code + range.offset;
  }
  return code;
}

/// Removes an escape such as `\u00fc` from the start of `text`, and returns its value.
std::optional<std::uint32_t> TakeHexEscape(std::string_view* text) {
  if (text->size() < 6 || !text->starts_with("\\u")) return std::nullopt;
  std::uint32_t code = 0;
  const char* const end = text->data() + 6;
  if (std::from_chars(end - 4, end, code, 16).ptr != end) return std::nullopt;
  text->remove_prefix(6);
  return code;
}

/// Removes the first UTF-8 character from `text`, which is not empty. An invalid byte counts as
/// one character.
std::uint32_t TakeCharacter(std::string_view* text) {
  const auto lead = static_cast<unsigned char>(text->front());
  const std::size_t length = lead < 0x80 ? 1 : std::max<std::size_t>(Utf8Length(*text), 1);
  std::uint32_t code = length == 1 ? lead : lead & (0x7FU >> length);
  for (const char next : text->substr(1, length - 1)) {
    code = (code << 6) | (static_cast<unsigned char>(next) & 0x3FU);
  }
  text->remove_prefix(length);
  return code;
}

/// Works like TakeCharacter, but also decodes an escape of JSON.
std::uint32_t TakeJsonCharacter(std::string_view* text) {
  if (const std::optional<std::uint32_t> code = TakeHexEscape(text)) {
    const bool begins_pair = (*code & 0xFC00U) == 0xD800U;
    const std::optional<std::uint32_t> low = begins_pair ? TakeHexEscape(text) : std::nullopt;
    return low ? 0x10000U + ((*code & 0x3FFU) << 10) + (*low & 0x3FFU) : *code;
  }
  if (text->starts_with("\\\"") || text->starts_with("\\\\") || text->starts_with("\\/")) {
    text->remove_prefix(1);
  }
  return TakeCharacter(text);
}

constexpr std::size_t kFoldedCharacterBytes = 3;

/// Returns `text` in small letters, with three bytes for each character. Only the first of the
/// three has its high bit set, so a match of bytes always begins at a character.
std::string FoldCharacters(std::string_view text, std::uint32_t (*take)(std::string_view*)) {
  std::string folded;
  folded.reserve(kFoldedCharacterBytes * text.size());
  while (!text.empty()) {
    const std::uint32_t code = ToSmallLetter(take(&text));
    folded.push_back(static_cast<char>(0x80U | (code >> 14)));
    folded.push_back(static_cast<char>((code >> 7) & 0x7FU));
    folded.push_back(static_cast<char>(code & 0x7FU));
  }
  return folded;
}

std::string_view SkipJsonCharacters(std::string_view text, std::size_t count) {
  for (; count > 0; --count) TakeJsonCharacter(&text);
  return text;
}

bool IsOutsideAscii(char c) { return (c & 0x80) != 0; }

}  // namespace

LooseText::LooseText(std::string_view text) {
  // Besides quotes and backslashes, the encoders of PHP, Go, Java and .NET escape these characters.
  const bool may_be_escaped = text.find_first_of("\"\\/<>&'=+") != std::string_view::npos;
  if (may_be_escaped || std::ranges::any_of(text, IsOutsideAscii)) {
    folded_ = FoldCharacters(text, TakeCharacter);
  }
}

std::optional<std::string_view> LooseText::FindIn(std::string_view body) const {
  const auto needs_decoding = [](char c) { return c == '\\' || IsOutsideAscii(c); };
  if (folded_.empty() || std::ranges::none_of(body, needs_decoding)) return std::nullopt;
  const std::string folded = FoldCharacters(body, TakeJsonCharacter);
  const void* const found = ::memmem(folded.data(), folded.size(), folded_.data(), folded_.size());
  if (found == nullptr) return std::nullopt;
  const auto offset = static_cast<std::size_t>(static_cast<const char*>(found) - folded.data());
  const std::string_view from = SkipJsonCharacters(body, offset / kFoldedCharacterBytes);
  const std::string_view after = SkipJsonCharacters(from, folded_.size() / kFoldedCharacterBytes);
  return from.substr(0, from.size() - after.size());
}

}  // namespace sluice::admin

// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/loose_match.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <cstring>
#include <utility>

#include "absl/strings/ascii.h"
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

/// Removes an escape such as `\u00fc` from the start of `text`, and returns its value. The console
/// shows a control character as `\x07`, so that is an escape too.
std::optional<std::uint32_t> TakeHexEscape(std::string_view* text) {
  const std::size_t length = text->starts_with("\\u") ? 6 : text->starts_with("\\x") ? 4 : 0;
  if (length == 0 || text->size() < length) return std::nullopt;
  const std::string_view digits = text->substr(2, length - 2);
  std::uint32_t code = 0;
  const char* const end = digits.data() + digits.size();
  if (std::from_chars(digits.data(), end, code, 16).ptr != end) return std::nullopt;
  text->remove_prefix(length);
  return code;
}

/// Removes the first UTF-8 character from `text`, which is not empty. An invalid byte counts as
/// one character.
std::uint32_t TakeCharacter(std::string_view* text) {
  const std::uint32_t code = CodePoint(*text);
  text->remove_prefix(code < 0x80 ? 1 : std::max<std::size_t>(Utf8Length(*text), 1));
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

bool IsJsonSpace(char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; }

bool IsJsonPunctuation(std::uint32_t c) {
  return c == '{' || c == '}' || c == '[' || c == ']' || c == ',' || c == ':';
}

void SkipJsonSpace(std::string_view* text) {
  while (!text->empty() && IsJsonSpace(text->front())) text->remove_prefix(1);
}

using TakeFunction = std::uint32_t (*)(std::string_view*);

/// Works like `take`, but also removes the white space around punctuation. Any other run of white
/// space is returned as one space.
std::uint32_t TakeWithSpacing(std::string_view* text, TakeFunction take) {
  if (IsJsonSpace(text->front())) {
    SkipJsonSpace(text);
    if (text->empty() || !IsJsonPunctuation(static_cast<unsigned char>(text->front()))) return ' ';
  }
  const std::uint32_t code = take(text);
  if (IsJsonPunctuation(code)) SkipJsonSpace(text);
  return code;
}

constexpr std::size_t kFoldedCharacterBytes = 3;

/// Returns `text` in small letters, with three bytes for each character. Only the first of the
/// three has its high bit set, so a match of bytes always begins at a character.
std::string FoldCharacters(std::string_view text, TakeFunction take) {
  std::string folded;
  folded.reserve(kFoldedCharacterBytes * text.size());
  while (!text.empty()) {
    const std::uint32_t code = ToSmallLetter(TakeWithSpacing(&text, take));
    folded.push_back(static_cast<char>(0x80U | (code >> 14)));
    folded.push_back(static_cast<char>((code >> 7) & 0x7FU));
    folded.push_back(static_cast<char>(code & 0x7FU));
  }
  return folded;
}

std::string_view SkipJsonCharacters(std::string_view text, std::size_t count) {
  for (; count > 0; --count) TakeWithSpacing(&text, TakeJsonCharacter);
  return text;
}

bool IsOutsideAscii(char c) { return (c & 0x80) != 0; }

/// Returns the longest run of ASCII letters and digits that does not begin an escape.
std::string_view LongestWordOf(std::string_view text) {
  std::string_view longest;
  for (std::size_t begin = 0, end = 0; begin < text.size(); begin = ++end) {
    while (end < text.size() && absl::ascii_isalnum(static_cast<unsigned char>(text[end]))) ++end;
    const bool is_escape = begin > 0 && text[begin - 1] == '\\';
    if (!is_escape && end - begin > longest.size()) longest = text.substr(begin, end - begin);
  }
  return longest;
}

std::optional<std::size_t> OffsetOfBytes(std::string_view text, std::string_view wanted) {
  // Unlike std::search, memmem stays fast if both texts are repetitive.
  const void* const found = ::memmem(text.data(), text.size(), wanted.data(), wanted.size());
  if (found == nullptr) return std::nullopt;
  return static_cast<std::size_t>(static_cast<const char*>(found) - text.data());
}

}  // namespace

std::optional<std::string_view> FindIgnoringAsciiCase(std::string_view text,
                                                      std::string_view lower) {
  if (lower.empty()) return text.substr(0, 0);
  if (text.size() < lower.size()) return std::nullopt;
  const auto offset = OffsetOfBytes(absl::AsciiStrToLower({text.data(), text.size()}), lower);
  if (!offset) return std::nullopt;
  return text.substr(*offset, lower.size());
}

LooseText::LooseText(std::string_view text)
    : word_(absl::AsciiStrToLower(std::string(LongestWordOf(text)))) {
  // Besides quotes and backslashes, the encoders of PHP, Go, Java and .NET escape these characters.
  const bool may_be_escaped = text.find_first_of("\"\\/<>&'=+") != std::string_view::npos;
  if (!may_be_escaped && std::ranges::none_of(text, IsOutsideAscii) &&
      std::ranges::none_of(text, IsJsonSpace)) {
    return;
  }
  // White space at the ends may be indentation.
  SkipJsonSpace(&text);
  while (!text.empty() && IsJsonSpace(text.back())) text.remove_suffix(1);
  if (text.empty()) return;
  folded_.push_back(FoldCharacters(text, TakeCharacter));
  std::string decoded = FoldCharacters(text, TakeJsonCharacter);
  if (decoded != folded_.front()) folded_.push_back(std::move(decoded));
}

std::optional<std::string_view> LooseText::FindIn(std::string_view body) const {
  if (folded_.empty()) return std::nullopt;
  const bool has_escapes = body.find('\\') != std::string_view::npos;
  if (!has_escapes && !FindIgnoringAsciiCase(body, word_)) return std::nullopt;
  const std::string folded = FoldCharacters(body, TakeJsonCharacter);
  for (const std::string& wanted : folded_) {
    const std::optional<std::size_t> offset = OffsetOfBytes(folded, wanted);
    if (!offset) continue;
    const std::string_view from = SkipJsonCharacters(body, *offset / kFoldedCharacterBytes);
    const std::string_view after = SkipJsonCharacters(from, wanted.size() / kFoldedCharacterBytes);
    return from.substr(0, from.size() - after.size());
  }
  return std::nullopt;
}

}  // namespace sluice::admin

// SPDX-License-Identifier: Apache-2.0
#include "access/token_table.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/rs256.h"
#include "base/sha256.h"

namespace sluice::access {
namespace {

constexpr std::string_view kPrefix = "sluice_";  // for scanners that look for leaked secrets
constexpr std::size_t kHashDigits = 2 * kSha256Bytes;
constexpr std::string_view kSpaces = " \t\r";

bool IsHash(std::string_view text) {
  return text.size() == kHashDigits &&
         text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

/// Whether the text can be one word of a line.
Status CheckWord(std::string_view word) {
  const bool is_word = !word.empty() && std::ranges::all_of(word, [](char c) {
    return static_cast<unsigned char>(c) > ' ' && c != '\x7f';
  });
  if (is_word) return absl::OkStatus();
  return InvalidArgument("a name is empty, or has a space or a control character");
}

StatusOr<std::pair<std::string, Identity>> ParseLine(std::string_view line) {
  std::vector<std::string> words = absl::StrSplit(absl::string_view(line.data(), line.size()),
                                                  absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
  if (words.size() < 2 || !IsHash(words[1])) {
    return InvalidArgument(
        "expected MEMBER SHA256 [GROUP...]; `sluice token create` prints such a line");
  }
  Identity identity{MemberOf(words[0]), {words.begin() + 2, words.end()}};
  return std::pair(std::move(words[1]), std::move(identity));
}

}  // namespace

std::string TokenHash(std::string_view token) { return Sha256Hex(token); }

StatusOr<NewToken> MakeToken(std::string_view name, const std::vector<std::string>& groups,
                             const std::array<char, kTokenRandomBytes>& random) {
  SLUICE_RETURN_IF_ERROR(CheckWord(name));
  NewToken made;
  made.token = std::string(kPrefix) + Base64Url({random.data(), random.size()});
  made.line = fmt::format("{} {}", MemberOf(name), TokenHash(made.token));
  for (const std::string& group : groups) {
    SLUICE_RETURN_IF_ERROR(CheckWord(group));
    made.line += " " + group;
  }
  return made;
}

StatusOr<TokenTable> TokenTable::Parse(std::string_view text) {
  TokenTable table;
  std::size_t number = 0;
  while (!text.empty()) {
    ++number;
    const std::size_t end = std::min(text.find('\n'), text.size());
    std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    line.remove_prefix(std::min(line.find_first_not_of(kSpaces), line.size()));
    if (line.empty() || line.front() == '#') continue;
    auto parsed = ParseLine(line);
    if (!parsed.ok()) return InvalidArgument("line {}: {}", number, Message(parsed.status()));
    if (!table.by_hash_.insert(*std::move(parsed)).second) {
      return InvalidArgument("line {}: an earlier line has the same token", number);
    }
  }
  return table;
}

const Identity* TokenTable::Find(std::string_view hash) const {
  const auto found = by_hash_.find(absl::string_view(hash.data(), hash.size()));
  return found == by_hash_.end() ? nullptr : &found->second;
}

}  // namespace sluice::access

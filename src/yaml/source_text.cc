// SPDX-License-Identifier: Apache-2.0
#include "yaml/source_text.h"

#include <absl/strings/ascii.h>

#include <algorithm>

#include "base/text.h"

namespace sluice::yaml {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";

bool IsBlank(char c) { return kBlanks.find(c) != std::string_view::npos; }

/// The column of a line's key or value, after the indentation and the dashes of lists.
std::size_t ContentColumn(std::string_view line) {
  std::size_t column = 0;
  while (line.substr(column).starts_with(' ') || line.substr(column).starts_with("- ")) ++column;
  return column;
}

bool BeginsLikeSetting(std::string_view line, bool may_quote_key) {
  const std::string_view word = line.substr(0, line.find_first_of(kBlanks));
  if (word == "-") return true;
  if (word.empty()) return false;
  if (!word.ends_with(':') && !Trimmed(line.substr(word.size())).starts_with(':')) return false;
  const bool is_quoted = word.front() == '"' || word.front() == '\'';
  return is_quoted ? may_quote_key : absl::ascii_isalnum(static_cast<unsigned char>(word.front()));
}

}  // namespace

std::size_t SkipAnchorAndTag(std::string_view text, std::size_t at) {
  while (at < text.size() && (text[at] == '&' || text[at] == '!' || text[at] == '#')) {
    at = text.find_first_of(text[at] == '#' ? "\n" : kBlanks, at);
    at = text.find_first_not_of(kBlanks, at);
  }
  return std::min(at, text.size());
}

std::optional<std::size_t> ClosingQuote(std::string_view text, std::size_t open) {
  const char quote = text[open];
  const std::string_view escape = quote == '"' ? "\\" : "''";
  for (std::size_t at = open + 1; at < text.size(); ++at) {
    if (text.substr(at).starts_with(escape)) {
      ++at;
    } else if (text[at] == quote) {
      return at;
    }
  }
  return std::nullopt;
}

std::size_t EndOfPlain(std::string_view text, std::size_t begin, std::string_view value) {
  std::size_t end = begin;
  for (const char c : value) {  // text and value differ only in their blanks
    if (IsBlank(c)) continue;
    end = text.find_first_not_of(kBlanks, end);
    if (end == std::string_view::npos) return text.size();
    ++end;
  }
  return end;
}

std::optional<std::size_t> ColumnAtLineStart(std::string_view text, std::size_t at) {
  const std::size_t start = text.substr(0, at).find_last_not_of(" -") + 1;  // npos + 1 is 0
  if (start > 0 && text[start - 1] != '\n') return std::nullopt;
  return at - start;
}

std::optional<int> FindSettingInValue(std::string_view text, std::size_t begin, std::size_t end,
                                      std::size_t column_max) {
  std::string_view rest = text.substr(begin, end - begin);
  if (rest.find('\n') == std::string_view::npos) return std::nullopt;
  const std::size_t line_start = text.rfind('\n', begin) + 1;  // zero in the first line
  const std::size_t column = std::min(ContentColumn(text.substr(line_start)), column_max);
  // In a value that ends properly, a quoted key is more likely part of a JSON template.
  const bool may_quote_key = end == text.size();
  for (int below = 1; rest.find('\n') != std::string_view::npos; ++below) {
    rest.remove_prefix(rest.find('\n') + 1);
    const std::string_view line = rest.substr(0, rest.find('\n'));
    if (line.find_first_not_of(' ') <= column && BeginsLikeSetting(Trimmed(line), may_quote_key)) {
      return below;
    }
  }
  return std::nullopt;
}

void ReplaceLatin1Escapes(std::size_t open, std::size_t close, std::string* text) {
  for (std::size_t at = open + 1; at + 1 < close; ++at) {
    if ((*text)[at] != '\\') continue;
    const char escaped = (*text)[at + 1];
    if (escaped == '_') text->replace(at, 2, "\xc2\xa0");
    if (escaped == 'N') text->replace(at, 2, "\xc2\x85");
    ++at;
  }
}

}  // namespace sluice::yaml

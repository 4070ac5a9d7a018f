// SPDX-License-Identifier: Apache-2.0
#include "base/nesting.h"

namespace sluice {
namespace {

Status NestedTooDeeply(std::string_view subject, std::size_t levels_max) {
  return InvalidArgument("{} is nested more than {} levels deep", subject, levels_max);
}

/// Returns the position of the quote that closes the one at `at`, or the end of the text.
std::size_t ClosingQuote(std::string_view text, std::size_t at, bool has_escapes) {
  const char quote = text[at];
  while ((at = text.find(quote, at + 1)) != std::string_view::npos) {
    const std::size_t backslashes = at - 1 - text.find_last_not_of('\\', at - 1);
    if (!has_escapes || backslashes % 2 == 0) return at;
  }
  return text.size();
}

void CountBracket(char c, std::size_t* levels) {
  if (c == '[' || c == '{') ++*levels;
  if ((c == ']' || c == '}') && *levels > 0) --*levels;
}

}  // namespace

Status CheckJsonNesting(std::string_view subject, std::string_view json, std::size_t levels_max) {
  std::size_t levels = 0;
  for (std::size_t at = 0; at < json.size(); ++at) {
    const char c = json[at];
    // The parser of Protocol Buffers also accepts strings in single quotes.
    if (c == '"' || c == '\'') at = ClosingQuote(json, at, /*has_escapes=*/true);
    CountBracket(c, &levels);
    if (levels > levels_max) return NestedTooDeeply(subject, levels_max);
  }
  return absl::OkStatus();
}

Status CheckYamlNesting(std::string_view subject, std::string_view yaml) {
  std::size_t brackets = 0;
  while (!yaml.empty()) {
    // A quote in plain text need not have a partner, so none reaches beyond its line.
    const std::string_view line = yaml.substr(0, yaml.find('\n', 1));
    yaml.remove_prefix(line.size());
    std::size_t entries = 0;  // each "- " or "? " at the beginning of a line opens a level
    const std::size_t content = line.find_first_not_of("\n -?");
    for (std::size_t at = 0; at < line.size(); ++at) {
      const char c = line[at];
      const char before = at == 0 ? ' ' : line[at - 1];
      const bool follows_blank = before == ' ' || before == '\t' || before == '\n';
      if (c == '#' && follows_blank) break;
      if (at < content && c == ' ' && !follows_blank) ++entries;
      const bool begins_value =
          follows_blank || std::string_view("[{,:").find(before) != std::string_view::npos;
      if (begins_value && (c == '"' || c == '\'')) at = ClosingQuote(line, at, c == '"');
      CountBracket(c, &brackets);
      if (brackets + entries > kYamlNestingMax) return NestedTooDeeply(subject, kYamlNestingMax);
    }
  }
  return absl::OkStatus();
}

}  // namespace sluice

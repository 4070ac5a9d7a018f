// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/mapping/braced_names.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"
#include "sink_runner/mapping/template_text.h"
#include "sink_runner/options/blank.h"

namespace sluice::sink_runner {
namespace {

/// Bytes above 127 are the letters of other scripts.
bool IsWordCharacter(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return absl::ascii_isalnum(byte) || c == '_' || byte > 127;
}

bool HasFieldSyntax(std::string_view name) {
  const std::size_t bar = name.rfind('|');
  return name.starts_with("@message.") ||
         (bar != std::string_view::npos && TemplateText::IsEncoding(name.substr(bar + 1)));
}

bool NamesColumn(std::string_view name, const std::vector<TableColumn>& columns) {
  return FindColumn(columns, name) != nullptr ||
         FindColumn(columns, name.substr(0, name.find('.'))) != nullptr;
}

bool CanNameField(std::string_view name) {
  // This excludes `{0}`, the `{3}` of a regular expression, and a UUID in braces.
  return !name.empty() && !absl::ascii_isdigit(static_cast<unsigned char>(name.front())) &&
         std::ranges::all_of(name, [](char c) { return IsWordCharacter(c) || c == '.'; });
}

bool IsWholeValue(std::string_view before, std::string_view after) {
  return (before.empty() || absl::StrContains("\"=>", before.back())) &&
         (after.empty() || absl::StrContains("\"&<", after.front()));
}

/// In GraphQL, a selection begins a query, or follows a name or its arguments. A value does
/// neither, so `"variables": {"id": "{id}"}` is not a selection.
bool IsSelection(std::string_view before, std::string_view after, bool suggests_graphql) {
  if (before.substr(0, before.find_last_not_of(" \t\r\n\":=") + 1).ends_with("query")) return true;
  before = before.substr(0, before.find_last_not_of(kBlank) + 1);
  if (before.empty()) return suggests_graphql;
  const std::size_t next = after.find_first_not_of(kBlank);
  const bool is_nested = next != std::string_view::npos && after[next] == '}';
  return (suggests_graphql || is_nested) &&
         (IsWordCharacter(before.back()) || before.back() == ')');
}

}  // namespace

std::vector<BracedName> FindBracedNames(std::string_view literal,
                                        const std::vector<TableColumn>& columns,
                                        bool is_for_graphql) {
  const bool has_keyword = literal.find("query") != std::string_view::npos ||
                           literal.find("mutation") != std::string_view::npos;
  std::vector<BracedName> found;
  for (std::size_t open = literal.find('{'); open != std::string_view::npos;
       open = literal.find('{', open + 1)) {
    const std::size_t close = literal.find_first_of("{}", open + 1);
    if (close == std::string_view::npos || literal[close] == '{') continue;
    const std::string_view before = literal.substr(0, open);
    const std::string_view after = literal.substr(close + 1);
    std::string_view name = literal.substr(open + 1, close - open - 1);
    if (before.ends_with('{')) name = Trimmed(name);  // as in `{{ name }}`
    const bool has_field_syntax = HasFieldSyntax(name);
    const bool is_column = NamesColumn(name, columns);
    if (!has_field_syntax && !is_column && !CanNameField(name)) continue;
    const bool suggests_graphql = is_for_graphql || (has_keyword && !before.empty());
    // Other template languages have filters too, as in `{{name|raw}}`.
    const bool is_foreign = before.ends_with('{') ||
                            (!has_field_syntax && (before.ends_with('$') ||
                                                   IsSelection(before, after, suggests_graphql)));
    found.push_back({.text = fmt::format("{{{}}}", name),
                     .has_field_syntax = has_field_syntax,
                     .is_column = is_column,
                     .is_whole_value = IsWholeValue(before, after),
                     .is_foreign = is_foreign});
  }
  return found;
}

}  // namespace sluice::sink_runner

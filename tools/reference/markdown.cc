// SPDX-License-Identifier: Apache-2.0
#include "markdown.h"

#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <cstdlib>

namespace sluice::reference {
namespace {

[[noreturn]] void Fail(std::string_view problem, std::string_view subject) {
  fmt::print(stderr, "reference_pages: {} {}; correct the sections in tools/reference\n", problem,
             subject);
  std::_Exit(1);
}

const Section& SectionOf(const Row& row, std::span<const Section> sections) {
  const Section* best = nullptr;
  std::size_t longest = 0;
  for (const Section& section : sections) {
    const std::vector<std::string> prefixes = absl::StrSplit(std::string(section.prefixes), ' ');
    for (const std::string& prefix : prefixes) {
      if (!row.key.starts_with(prefix) || prefix.size() <= longest) continue;
      best = &section;
      longest = prefix.size();
    }
  }
  if (best == nullptr) Fail("no section has a prefix of", row.key);
  return *best;
}

}  // namespace

std::string Code(std::string_view text) { return text.empty() ? "" : fmt::format("`{}`", text); }

std::string Sentence(std::string_view help) {
  std::string text;
  bool is_code = false;
  for (const char c : help) {
    if (c == '`') is_code = !is_code;
    if (c == '|' || (!is_code && (c == '*' || c == '<'))) text += '\\';
    text += c;
  }
  return text.ends_with('.') ? text : text + '.';
}

std::string Values(std::string_view form) {
  return absl::StrReplaceAll(std::string(form), {{"|", ", "}});
}

std::string Table(std::string_view columns, std::span<const Row> rows) {
  std::string table = fmt::format("\n| {} |\n|---|", columns);
  for (auto count = std::ranges::count(columns, '|'); count > 0; --count) table += "---|";
  table += '\n';
  for (const Row& row : rows) table += fmt::format("| {} |\n", fmt::join(row.cells, " | "));
  return table;
}

std::string Tables(std::string_view columns, std::span<const Row> rows,
                   std::span<const Section> sections) {
  std::string text;
  for (const Section& section : sections) {
    std::vector<Row> own;
    for (const Row& row : rows) {
      if (&SectionOf(row, sections) == &section) own.push_back(row);
    }
    if (own.empty()) Fail("no row belongs to", section.heading);
    text += fmt::format("\n{}\n", section.heading);
    if (!section.introduction.empty()) text += fmt::format("\n{}\n", section.introduction);
    text += Table(columns, own);
  }
  return text;
}

std::string Notice(std::string_view source) {
  return fmt::format(
      "\nThe program in `tools/reference` generates this page from {}.\n"
      "To change the page, edit the code and run `cmake --build build --target "
      "update_reference`.\n",
      source);
}

}  // namespace sluice::reference

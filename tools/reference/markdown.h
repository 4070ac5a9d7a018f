// SPDX-License-Identifier: Apache-2.0
#pragma once

// The parts from which the generated pages are put together.
//
// Pure functions. Failure: a row that has no section, or a section without rows, ends the process.

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace sluice::reference {

struct Row {
  std::string key;                 // selects the section
  std::vector<std::string> cells;  // in Markdown
};

struct Section {
  std::string_view heading;   // with its number signs
  std::string_view prefixes;  // of the keys of its rows, separated by spaces
  std::string_view introduction = {};
};

/// `text` in back quotes, or nothing if it is empty.
[[nodiscard]] std::string Code(std::string_view text);
/// A help text as Markdown that ends with a full stop. Back quotes keep their meaning.
[[nodiscard]] std::string Sentence(std::string_view help);
/// The form of an option's value, with commas between its choices.
[[nodiscard]] std::string Values(std::string_view form);

/// `columns` has the titles, as in `Role | Meaning`.
[[nodiscard]] std::string Table(std::string_view columns, std::span<const Row> rows);
/// A table for each section. A row goes to the section that has the longest prefix of its key.
[[nodiscard]] std::string Tables(std::string_view columns, std::span<const Row> rows,
                                 std::span<const Section> sections);

/// The paragraph which says that the page is generated from `source`, and how.
[[nodiscard]] std::string Notice(std::string_view source);

}  // namespace sluice::reference

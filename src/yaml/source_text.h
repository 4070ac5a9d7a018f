// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds a value in the text of a YAML file. The parser reports only where a value begins and what
// it means, but mistakes show in how it is written. Positions count bytes from the text's start.
//
// Threading: pure functions.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace sluice::yaml {

/// Returns the position of the value itself, given that of its anchor or tag, if it has any.
[[nodiscard]] std::size_t SkipAnchorAndTag(std::string_view text, std::size_t at);

/// Returns the position of the quote that closes the one at `open`.
[[nodiscard]] std::optional<std::size_t> ClosingQuote(std::string_view text, std::size_t open);

/// Returns the position after `value`, which is written without quotes at `begin`.
[[nodiscard]] std::size_t EndOfPlain(std::string_view text, std::size_t begin,
                                     std::string_view value);

/// Returns the column of `at`, if only indentation and the dashes of lists precede it in its line.
[[nodiscard]] std::optional<std::size_t> ColumnAtLineStart(std::string_view text, std::size_t at);

/// Looks for a later line of the value from `begin` to `end` that seems meant as a setting: it
/// begins with a key or a dash, and is indented neither beyond the value's first line nor beyond
/// `column_max`. Returns how many lines below the value's first line it is.
[[nodiscard]] std::optional<int> FindSettingInValue(std::string_view text, std::size_t begin,
                                                    std::size_t end, std::size_t column_max);

/// Replaces the escapes `\_` and `\N` between the double quotes at `open` and `close` with their
/// characters, because yaml-cpp 0.7 and 0.8 decode them as Latin-1. Each character has two bytes,
/// like its escape, so all positions stay the same.
void ReplaceLatin1Escapes(std::size_t open, std::size_t close, std::string* text);

}  // namespace sluice::yaml

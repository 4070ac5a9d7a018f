// SPDX-License-Identifier: Apache-2.0
#pragma once

// Formats help for a terminal of 80 columns. The shell completions read the result: they take every
// word that begins with two hyphens, and the entries below the heading "Subcommands:".
//
// Pure functions; any thread.

#include <span>
#include <string>
#include <string_view>

namespace sluice::cli {

struct FlagHelp {
  std::string name;  // without the hyphens
  std::string form;  // of the value; empty for a switch
  std::string text;
  std::string default_value = {};
  std::string variable = {};
};

struct FlagTopic {
  std::string_view title;
  std::string_view prefixes;  // of the names of its flags, separated by spaces
};

struct CommonFlag {
  std::string_view name;
  std::string_view text;  // short enough for one line
};

/// Continues `start` with the words of `text`, and indents further lines by `indent`.
[[nodiscard]] std::string WrapText(std::string start, std::string_view text, std::size_t indent);

/// A paragraph for each flag, below the topic with the longest matching prefix, or else the last.
[[nodiscard]] std::string DescribeAllFlags(std::span<const FlagHelp> flags,
                                           std::span<const FlagTopic> topics);
/// A line for each of `common`, with its default.
[[nodiscard]] std::string DescribeCommonFlags(std::span<const FlagHelp> flags,
                                              std::span<const CommonFlag> common);

}  // namespace sluice::cli

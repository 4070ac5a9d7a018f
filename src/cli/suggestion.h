// SPDX-License-Identifier: Apache-2.0
#pragma once

// Error messages for mistyped commands and flags, with a suggestion. Pure functions.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace sluice::cli {

/// The error for the first of `arguments` (without the program's name) that is neither a command
/// nor a flag at its position: `unknown command "lsit"; did you mean list?`. Or that a command
/// is missing. Empty for other errors.
[[nodiscard]] std::string UnknownWord(const CLI::App& app,
                                      const std::vector<std::string>& arguments);

/// Whether one of `arguments` is neither a command nor a flag at its position.
[[nodiscard]] bool HasUnknownWord(const CLI::App& app, const std::vector<std::string>& arguments);

}  // namespace sluice::cli

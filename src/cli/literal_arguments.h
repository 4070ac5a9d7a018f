// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps CLI11 from interpreting the values on a command line.
//
// CLI11 reads `[a,b]` as a list of two values, and `++` as the end of a command. Its newer versions
// also shorten `[[11]]` to `[1]`. No setting turns this off, and our values are users' text, such
// as a JSON array or the argument `[:lower:]` of another program.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace sluice::cli {

/// Parses `arguments`, which exclude the program's name, and gives each option its values as they
/// were typed. Refuses `--flag=`, which would take the next word as its value, and `--switch=`,
/// which would turn the switch on. Throws the same errors as CLI::App::parse.
void ParseLiterally(CLI::App& app, std::vector<std::string> arguments);

}  // namespace sluice::cli

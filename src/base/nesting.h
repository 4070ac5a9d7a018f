// SPDX-License-Identifier: Apache-2.0
#pragma once

// Limits the nesting of JSON and YAML before a parser sees it. Parsers need over a hundred bytes of
// memory for each open bracket, and code that walks the result recurses once for each level.
//
// The checks take linear time and no memory. They do not validate the syntax.

#include <cstddef>
#include <string_view>

#include "sluice/status.h"

namespace sluice {

inline constexpr std::size_t kJsonNestingMax = 1000;
inline constexpr std::size_t kYamlNestingMax = 200;

/// Errors: INVALID_ARGUMENT, "`subject` is nested more than N levels deep".
Status CheckJsonNesting(std::string_view subject, std::string_view json,
                        std::size_t levels_max = kJsonNestingMax);

/// The same for YAML. Levels that are made by indentation alone do not count, because their text
/// grows faster than the parser's memory.
Status CheckYamlNesting(std::string_view subject, std::string_view yaml);

}  // namespace sluice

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

/// Parses `text` with a type of nlohmann::json, for callers that do not report why it is invalid.
/// Returns a discarded value if it is not JSON or is nested too deeply.
template <typename Json>
[[nodiscard]] Json ParseBoundedJson(std::string_view text) {
  if (!CheckJsonNesting("the text", text).ok()) return Json(Json::value_t::discarded);
  return Json::parse(text, nullptr, /*allow_exceptions=*/false);
}

}  // namespace sluice

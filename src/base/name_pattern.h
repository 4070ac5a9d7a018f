// SPDX-License-Identifier: Apache-2.0
#pragma once

// Matches resource names, which are pairs of a collection and an id: projects/P/locations/L. For
// the .cc files of the name types only.
//
// Pure functions; any thread.

#include <cstddef>
#include <span>
#include <string_view>

#include "sluice/status.h"

namespace sluice {

/// One collection of a name, and which ids it allows.
struct IdRule {
  std::string_view collection;  // "projects"
  std::string_view noun;        // "project id"
  std::string_view extra;       // allowed besides letters and digits
  std::size_t length_max;
  std::size_t length_min = 1;
  bool is_letter_first = false;
  std::string_view reserved_prefix = "";
};

/// Strict mode creates no resources in a project with `_` (see server/project_ids.h).
inline constexpr IdRule kProjectRule{"projects", "project id", "-_:.", 128};
inline constexpr IdRule kLocationRule{"locations", "location id", "-", 63};

/// Splits `name` into `ids`, one for each of `rules`. Errors: INVALID_ARGUMENT.
Status MatchName(std::string_view name, std::span<const IdRule> rules,
                 std::span<std::string_view> ids);

}  // namespace sluice

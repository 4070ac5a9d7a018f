// SPDX-License-Identifier: Apache-2.0
#pragma once

// Splits text one part at a time, without copying it.
//
// Threading: a pure function.

#include <algorithm>
#include <string_view>

namespace sluice {

/// Returns the text before the first `separator`, or all of it if there is none. Removes that text
/// and the separator from `text`.
inline std::string_view TakeUntil(char separator, std::string_view* text) {
  const std::string_view part = text->substr(0, text->find(separator));
  text->remove_prefix(std::min(part.size() + 1, text->size()));
  return part;
}

}  // namespace sluice

// SPDX-License-Identifier: Apache-2.0
#pragma once

// A number with its noun, for messages. Pure function; any thread.

#include <fmt/format.h>

#include <concepts>
#include <string>
#include <string_view>

namespace sluice {

/// `1 attempt`, `2 attempts`. Requires: the plural of `noun` adds an s.
[[nodiscard]] std::string Counted(std::integral auto count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

}  // namespace sluice

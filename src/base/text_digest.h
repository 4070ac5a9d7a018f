// SPDX-License-Identifier: Apache-2.0
#pragma once

// Computes short digests by which settings are compared. Every release computes the same
// digest for the same text.
//
// Threading: these are pure functions, which any thread may call.

#include <cstdint>
#include <string_view>

namespace sluice {

[[nodiscard]] std::uint64_t DigestOf(std::string_view text);
/// Returns a digest of a text file that ignores its comments, spacing and line order.
[[nodiscard]] std::uint64_t DigestOfLines(std::string_view file);

}  // namespace sluice

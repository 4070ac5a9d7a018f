// SPDX-License-Identifier: Apache-2.0
#pragma once

// Short digests by which nodes compare their settings. They are the same in every release.
//
// Pure functions; any thread.

#include <cstdint>
#include <string_view>

namespace sluice::server {

[[nodiscard]] std::uint64_t DigestOf(std::string_view text);
/// Ignores the encoding of the file, comments, spacing, and the order of the lines.
[[nodiscard]] std::uint64_t DigestOfLines(std::string_view file);

}  // namespace sluice::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

// SHA-256 digests.
//
// Threading: any thread. Failure: ends the process if OpenSSL fails.

#include <cstddef>
#include <string>
#include <string_view>

namespace sluice {

inline constexpr std::size_t kSha256Bytes = 32;

/// Returns the digest as kSha256Bytes raw bytes.
[[nodiscard]] std::string Sha256(std::string_view bytes);
/// Returns the digest in lower-case hexadecimal.
[[nodiscard]] std::string Sha256Hex(std::string_view bytes);

}  // namespace sluice

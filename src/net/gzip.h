// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decompresses gzip up to a size limit. Threading: pure function, any thread.

#include <cstddef>
#include <string>
#include <string_view>

namespace sluice::net {

enum class GunzipResult {
  kDone,
  kInvalid,   ///< Not gzip, truncated, or followed by other bytes.
  kTooLarge,  ///< The output exceeds the limit.
};

/// Decompresses one gzip stream into `out`, which never exceeds `bytes_max`.
[[nodiscard]] GunzipResult Gunzip(std::string_view bytes, std::size_t bytes_max, std::string* out);

}  // namespace sluice::net

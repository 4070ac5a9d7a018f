// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decompresses gzip and zlib's own format up to a size limit. Threading: pure function, any thread.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace sluice::net {

enum class Compression : std::uint8_t {
  kGzip,
  kDeflate,  ///< The format of zlib (RFC 1950), which gRPC calls `deflate`.
};

enum class GunzipResult {
  kDone,
  kInvalid,   ///< In another format, truncated, or followed by other bytes.
  kTooLarge,  ///< The output exceeds the limit.
};

/// Decompresses one stream into `out`, which never exceeds `bytes_max`.
[[nodiscard]] GunzipResult Gunzip(std::string_view bytes, std::size_t bytes_max, std::string* out,
                                  Compression format = Compression::kGzip);

}  // namespace sluice::net

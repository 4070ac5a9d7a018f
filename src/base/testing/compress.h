// SPDX-License-Identifier: Apache-2.0
#pragma once

// For tests: compresses text. A test that includes this must link zlib.

#include <zlib.h>

#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice {

/// `window_bits` selects the format, as in zlib's `deflateInit2`.
inline std::string CompressWithZlib(std::string_view text, int window_bits) {
  constexpr int kMemoryLevel = 8;
  z_stream stream{};
  SLUICE_CHECK(::deflateInit2(&stream, Z_BEST_COMPRESSION, Z_DEFLATED, window_bits, kMemoryLevel,
                              Z_DEFAULT_STRATEGY) == Z_OK,
               "zlib must have memory");
  std::string in(text);
  std::string out(::deflateBound(&stream, in.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(in.data());
  stream.avail_in = static_cast<uInt>(in.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  SLUICE_CHECK(::deflate(&stream, Z_FINISH) == Z_STREAM_END, "deflateBound must be sufficient");
  out.resize(stream.total_out);
  ::deflateEnd(&stream);
  return out;
}

inline std::string Gzip(std::string_view text) {
  constexpr int kGzipHeaderFlag = 16;
  return CompressWithZlib(text, MAX_WBITS + kGzipHeaderFlag);
}

/// The format of zlib, which gRPC calls `deflate`.
inline std::string Deflate(std::string_view text) { return CompressWithZlib(text, MAX_WBITS); }

}  // namespace sluice

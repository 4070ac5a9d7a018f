// SPDX-License-Identifier: Apache-2.0
#include "net/gzip.h"

#define ZLIB_CONST  // makes next_in const
#include <zlib.h>

#include <array>
#include <memory>

namespace sluice::net {

GunzipResult Gunzip(std::string_view bytes, std::size_t bytes_max, std::string* out,
                    Compression format) {
  constexpr int kGzipHeaderFlag = 16;
  const int window_bits = MAX_WBITS + (format == Compression::kGzip ? kGzipHeaderFlag : 0);
  z_stream stream{};
  if (::inflateInit2(&stream, window_bits) != Z_OK) return GunzipResult::kInvalid;
  const std::unique_ptr<z_stream, int (*)(z_stream*)> end(&stream, &::inflateEnd);
  stream.next_in = reinterpret_cast<const Bytef*>(bytes.data());
  stream.avail_in = static_cast<uInt>(bytes.size());
  out->clear();
  std::array<char, 16 * 1024> piece;
  int result = Z_OK;
  while (result != Z_STREAM_END) {
    stream.next_out = reinterpret_cast<Bytef*>(piece.data());
    stream.avail_out = static_cast<uInt>(piece.size());
    result = ::inflate(&stream, Z_NO_FLUSH);
    if (result != Z_OK && result != Z_STREAM_END) return GunzipResult::kInvalid;
    const std::size_t size = piece.size() - stream.avail_out;
    if (size > bytes_max - out->size()) return GunzipResult::kTooLarge;
    out->append(piece.data(), size);
  }
  return stream.avail_in == 0 ? GunzipResult::kDone : GunzipResult::kInvalid;
}

}  // namespace sluice::net

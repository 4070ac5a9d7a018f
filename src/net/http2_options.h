// SPDX-License-Identifier: Apache-2.0
#pragma once

// The limits of an HTTP/2 connection, which each side announces to the other.

#include <cstdint>

namespace sluice::net {

struct Http2Options {
  /// Streams that a client may have open at once on a connection.
  std::uint32_t streams_max = 10'000;
  /// The names and values of a received header block, plus 32 bytes per field.
  std::uint32_t header_bytes_max = 16 * 1024;
  std::int32_t stream_window_bytes = 1 << 20;
  std::int32_t connection_window_bytes = 4 << 20;
};

}  // namespace sluice::net

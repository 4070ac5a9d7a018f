// SPDX-License-Identifier: Apache-2.0
#pragma once

// Detects the protocol of a connection from its first bytes, so that gRPC and HTTP/1.1 share one
// port, with and without TLS. The bytes remain in the socket for the server. On TLS, the handshake
// chooses between HTTP/2 and HTTP/1.1 (ALPN).
//
// Threading: thread-safe. No I/O and no allocation. The input is untrusted.

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace sluice::listener {

enum class PeekResult : std::uint8_t {
  kNeedMore,  ///< Undecided; call again with more bytes.
  kTls,
  kHttp2,   ///< In plain text.
  kHttp1,   ///< In plain text.
  kRefuse,  ///< No supported protocol; close the connection.
};

/// With this many bytes the result is never `kNeedMore`: the length of HTTP/2's preface.
inline constexpr std::size_t kPeekBytesMax = 24;

/// The longest string that is accepted as a request method; those in use have up to seven letters.
inline constexpr std::size_t kMethodBytesMax = 16;

/// `bytes`: everything received so far.
[[nodiscard]] PeekResult ClassifyConnection(std::string_view bytes);

}  // namespace sluice::listener

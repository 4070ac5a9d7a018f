// SPDX-License-Identifier: Apache-2.0
#pragma once

// A TLS stream on OpenSSL, created by TlsServerContext or TlsClientContext.
//
// An EOF without close_notify counts as a normal EOF, since HTTP messages carry their own length. A
// reader of a message that is delimited only by EOF must check error().
//
// Threading: the thread of the connection's loop.
// Failure: error() has the cause, including certificate problems.

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "net/byte_stream.h"
#include "net/tls_context.h"
#include "net/tls_socket.h"
#include "net/unique_fd.h"
#include "sluice/status.h"

namespace sluice::net {

class TlsStream final : public ByteStream {
 public:
  /// `ssl` is in the connect or accept state. With `needs_http2`, the handshake fails unless ALPN
  /// selects "h2"; gRPC has no other way to know that the server speaks HTTP/2.
  TlsStream(UniqueFd socket, SslPtr ssl, bool needs_http2);

  [[nodiscard]] int fd() const override { return socket_.fd(); }
  IoResult Handshake() override;
  /// "http/1.1" when ALPN was not used.
  [[nodiscard]] std::string_view protocol() const override;
  [[nodiscard]] std::string peer_name() const override;
  [[nodiscard]] bool is_handshake_ignored() const override;
  IoResult Read(std::span<char> buffer, std::size_t* size) override;
  [[nodiscard]] bool HasPending() const override { return has_pending_; }
  IoResult Write(Output* output) override;
  IoResult ShutdownWrite() override;
  [[nodiscard]] Status error() const override { return error_; }
  [[nodiscard]] std::size_t held_bytes() const override;

 private:
  /// Translates the result of a failed OpenSSL call.
  IoResult Outcome(int result);
  [[nodiscard]] Status Explain(int ssl_error) const;

  /// The extra memory that OpenSSL retains for an unusual client handshake.
  [[nodiscard]] std::size_t ClientHandshakeBytes() const;

  TlsSocket socket_;
  const SslPtr ssl_;
  const bool needs_http2_;
  std::size_t client_handshake_bytes_ = 0;
  bool is_open_ = false;  // the handshake is done
  bool has_ended_ = false;
  bool has_pending_ = false;
  bool is_record_pending_ = false;  // encrypted, but not yet written to the socket
  Status error_;
};

}  // namespace sluice::net

// SPDX-License-Identifier: Apache-2.0
#pragma once

// An encrypted connection, on either side, on OpenSSL. Made by TlsServerContext and
// TlsClientContext.
//
// A peer may end without close_notify, which is an end like any other here, since messages of HTTP
// carry their own length. Who reads a message that only the end delimits looks at error().
//
// Threading: the thread of the connection's loop.
// Failure: error() names the cause, for a handshake also what is wrong with the certificate.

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
  /// `ssl` knows its side and has not begun. `needs_http2`: the handshake fails unless ALPN chooses
  /// "h2"; gRPC has no other way to know that the server speaks HTTP/2.
  TlsStream(UniqueFd socket, SslPtr ssl, bool needs_http2);

  [[nodiscard]] int fd() const override { return socket_.fd(); }
  IoResult Handshake() override;
  /// "http/1.1" when ALPN was not used.
  [[nodiscard]] std::string_view protocol() const override;
  [[nodiscard]] std::string peer_name() const override;
  IoResult Read(std::span<char> buffer, std::size_t* size) override;
  [[nodiscard]] bool HasMore() const override { return has_more_; }
  IoResult Write(Output* output) override;
  IoResult EndWriting() override;
  [[nodiscard]] Status error() const override { return error_; }
  [[nodiscard]] std::size_t held_bytes() const override;

 private:
  /// What a call that did not succeed, with its result, means for the stream.
  IoResult Outcome(int result);
  [[nodiscard]] Status Explain(int ssl_error) const;

  /// What OpenSSL keeps of a client's handshake messages, beyond the usual.
  [[nodiscard]] std::size_t ClientHandshakeBytes() const;

  TlsSocket socket_;
  const SslPtr ssl_;
  const bool needs_http2_;
  std::size_t client_handshake_bytes_ = 0;
  bool is_open_ = false;  // the handshake is done
  bool has_ended_ = false;
  bool has_more_ = false;
  bool is_record_pending_ = false;  // encrypted, and not taken by the socket
  Status error_;
};

}  // namespace sluice::net

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The byte stream of a connection. SocketStream is plain text; tls_stream.h is encrypted.
//
// Threading: the thread of the connection's loop.
// Ownership: owns its socket.
// Failure: a socket or TLS error ends the stream; error() has the cause.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "net/output.h"
#include "net/unique_fd.h"
#include "sluice/status.h"

namespace sluice::net {

enum class IoResult : std::uint8_t {
  kDone,
  kWantRead,   ///< Call again when the socket is readable.
  kWantWrite,  ///< Call again when the socket is writable.
  kEnd,        ///< The stream has ended, or failed.
};

class ByteStream {
 public:
  ByteStream() = default;
  ByteStream(const ByteStream&) = delete;
  ByteStream& operator=(const ByteStream&) = delete;
  virtual ~ByteStream() = default;

  /// The non-blocking socket.
  [[nodiscard]] virtual int fd() const = 0;
  /// Must return kDone before the first Read or Write. The socket may still be connecting.
  virtual IoResult Handshake() { return IoResult::kDone; }
  /// The protocol negotiated by ALPN: "h2", "http/1.1", or empty.
  [[nodiscard]] virtual std::string_view protocol() const { return {}; }
  /// The name in the peer's verified certificate (certificate_name.h); empty without one.
  [[nodiscard]] virtual std::string peer_name() const { return {}; }
  /// Whether the peer has sent nothing in response to a TLS handshake.
  [[nodiscard]] virtual bool is_handshake_ignored() const { return false; }
  /// Reads into the front of `buffer`; `*size` is valid for kDone and at least 1.
  virtual IoResult Read(std::span<char> buffer, std::size_t* size) = 0;
  /// Whether Read may return buffered bytes or an EOF that epoll will not report.
  [[nodiscard]] virtual bool HasPending() const { return false; }
  /// Sends from `output` until it is empty.
  virtual IoResult Write(Output* output) = 0;
  /// Half-closes the stream. Reading remains possible.
  virtual IoResult ShutdownWrite() = 0;

  /// Why the stream ended: UNAVAILABLE with the cause, or OK if the peer closed it cleanly.
  [[nodiscard]] virtual Status error() const { return absl::OkStatus(); }
  /// The stream's memory usage without its Output, for the budget.
  [[nodiscard]] virtual std::size_t held_bytes() const { return 0; }
};

class SocketStream final : public ByteStream {
 public:
  /// `socket` is non-blocking.
  explicit SocketStream(UniqueFd socket) : socket_(std::move(socket)) {}

  [[nodiscard]] int fd() const override { return socket_.get(); }
  IoResult Handshake() override;
  IoResult Read(std::span<char> buffer, std::size_t* size) override;
  IoResult Write(Output* output) override;
  IoResult ShutdownWrite() override;
  [[nodiscard]] Status error() const override;

 private:
  IoResult Fail(int error);

  const UniqueFd socket_;
  int error_ = 0;  // errno
};

/// Wraps a client socket in TLS and verifies the server as `host` (TlsClientContext::Connect).
using MakeSecureStream =
    std::function<StatusOr<std::unique_ptr<ByteStream>>(UniqueFd socket, const std::string& host)>;

/// UNAVAILABLE with the description of an errno value.
[[nodiscard]] Status SocketError(int error);

}  // namespace sluice::net

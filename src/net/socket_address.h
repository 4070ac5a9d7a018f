// SPDX-License-Identifier: Apache-2.0
#pragma once

// IPv4 and IPv6 socket addresses, and listening sockets. Host names other than `localhost` are
// refused, since the address of a server must not depend on DNS.

#include <sys/socket.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "net/unique_fd.h"
#include "sluice/status.h"

namespace sluice::net {

class SocketAddress {
 public:
  SocketAddress() = default;
  /// Requires: `length` bytes at `address` are a sockaddr_in or sockaddr_in6.
  SocketAddress(const sockaddr* address, socklen_t length);

  /// `127.0.0.1:8085`, `[::1]:0`, `localhost:8085` (127.0.0.1).
  /// Errors: INVALID_ARGUMENT with the text and the reason.
  static StatusOr<SocketAddress> Parse(std::string_view text);
  /// Returns nullopt unless `host` is an IPv4 address, or an IPv6 address without brackets.
  static std::optional<SocketAddress> OfLiteral(const std::string& host, std::uint16_t port);

  [[nodiscard]] bool IsLoopback() const;
  [[nodiscard]] std::uint16_t Port() const;
  [[nodiscard]] std::string ToString() const;

  [[nodiscard]] const sockaddr* get() const;
  [[nodiscard]] socklen_t length() const { return length_; }
  [[nodiscard]] int family() const { return storage_.ss_family; }

 private:
  sockaddr_storage storage_{};
  socklen_t length_ = 0;
};

/// Creates a listening socket, non-blocking and close-on-exec. The port can be reused immediately
/// after another server has stopped. An IPv6 socket accepts IPv6 only, so that `0.0.0.0:P` and
/// `[::]:P` can be combined. Errors: ALREADY_EXISTS for a port in use; otherwise UNAVAILABLE.
StatusOr<UniqueFd> BindAndListen(const SocketAddress& address);
/// The same without listening, so that clients are still refused.
StatusOr<UniqueFd> BindOnly(const SocketAddress& address);

/// The address of a bound socket, with the port that the kernel chose for port 0.
StatusOr<SocketAddress> BoundAddress(int fd);

}  // namespace sluice::net

// SPDX-License-Identifier: Apache-2.0
#include "net/socket_address.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <cerrno>
#include <cstring>
#include <optional>
#include <system_error>

#include "base/text.h"

namespace sluice::net {
namespace {

constexpr int kBacklog = 4096;

std::string ErrorText(int error) { return std::generic_category().message(error); }

// Copies instead of casting the address structures, to comply with the aliasing rules.
template <typename T>
T As(const sockaddr_storage& storage) {
  T value{};
  std::memcpy(&value, &storage, sizeof value);
  return value;
}

}  // namespace

SocketAddress::SocketAddress(const sockaddr* address, socklen_t length) : length_(length) {
  SLUICE_CHECK(length <= sizeof storage_, "socket address longer than any the kernel has");
  std::memcpy(&storage_, address, length);
  if (family() != AF_INET6) return;
  // An IPv4-mapped address is the IPv4 address in its last four bytes.
  const auto v6 = As<sockaddr_in6>(storage_);
  if (!IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr)) return;
  sockaddr_in v4{};
  v4.sin_family = AF_INET;
  v4.sin_port = v6.sin6_port;
  std::memcpy(&v4.sin_addr, &v6.sin6_addr.s6_addr[12], sizeof v4.sin_addr);
  storage_ = {};
  std::memcpy(&storage_, &v4, sizeof v4);
  length_ = sizeof v4;
}

StatusOr<SocketAddress> SocketAddress::Parse(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0) {
    return InvalidArgument("listen address \"{}\" is not of the form HOST:PORT", text);
  }
  const auto port = ParseNumber<std::uint16_t>(text.substr(colon + 1));
  if (!port) {
    return InvalidArgument("listen address \"{}\": the port is not a number from 0 to 65535", text);
  }
  std::string host(text.substr(0, colon));
  if (host == "localhost") host = "127.0.0.1";

  const bool is_bracketed = host.front() == '[' && host.back() == ']';
  if (is_bracketed) host = host.substr(1, host.size() - 2);
  const std::optional<SocketAddress> address = OfLiteral(host, *port);
  if (address && is_bracketed == (host.find(':') != std::string::npos)) return *address;
  return InvalidArgument(
      "listen address \"{}\": the host is neither an IPv4 address, an IPv6 address in brackets, "
      "nor localhost",
      text);
}

std::optional<SocketAddress> SocketAddress::OfLiteral(const std::string& host, std::uint16_t port) {
  if (sockaddr_in v4{}; ::inet_pton(AF_INET, host.c_str(), &v4.sin_addr) == 1) {
    v4.sin_family = AF_INET;
    v4.sin_port = htons(port);
    return SocketAddress(reinterpret_cast<const sockaddr*>(&v4), sizeof v4);
  }
  if (sockaddr_in6 v6{}; ::inet_pton(AF_INET6, host.c_str(), &v6.sin6_addr) == 1) {
    v6.sin6_family = AF_INET6;
    v6.sin6_port = htons(port);
    return SocketAddress(reinterpret_cast<const sockaddr*>(&v6), sizeof v6);
  }
  return std::nullopt;
}

bool SocketAddress::IsLoopback() const {
  if (family() == AF_INET) {
    return ntohl(As<sockaddr_in>(storage_).sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
  }
  if (family() == AF_INET6) {
    const auto v6 = As<sockaddr_in6>(storage_);
    return std::memcmp(&v6.sin6_addr, &in6addr_loopback, sizeof v6.sin6_addr) == 0;
  }
  return false;
}

std::uint16_t SocketAddress::Port() const {
  if (family() == AF_INET) return ntohs(As<sockaddr_in>(storage_).sin_port);
  if (family() == AF_INET6) return ntohs(As<sockaddr_in6>(storage_).sin6_port);
  return 0;
}

std::string SocketAddress::ToString() const {
  char text[INET6_ADDRSTRLEN] = "";
  if (family() == AF_INET) {
    const auto v4 = As<sockaddr_in>(storage_);
    ::inet_ntop(AF_INET, &v4.sin_addr, text, sizeof text);
    return fmt::format("{}:{}", text, Port());
  }
  if (family() == AF_INET6) {
    const auto v6 = As<sockaddr_in6>(storage_);
    ::inet_ntop(AF_INET6, &v6.sin6_addr, text, sizeof text);
    return fmt::format("[{}]:{}", text, Port());
  }
  return "unknown";
}

const sockaddr* SocketAddress::get() const { return reinterpret_cast<const sockaddr*>(&storage_); }

static StatusOr<UniqueFd> BindSocket(const SocketAddress& address, bool listens) {
  UniqueFd fd(::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd) {
    return Unavailable("listen address {}: no socket: {}", address.ToString(), ErrorText(errno));
  }
  const int on = 1;
  // Allows a restart while connections of the previous server are in TIME_WAIT.
  ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (address.family() == AF_INET6) {
    ::setsockopt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
  }
  if (::bind(fd.get(), address.get(), address.length()) != 0 ||
      (listens && ::listen(fd.get(), kBacklog) != 0)) {
    const int error = errno;
    if (error == EADDRINUSE) {
      return AlreadyExists("listen address {} is in use by another process", address.ToString());
    }
    return Unavailable("listen address {}: {}", address.ToString(), ErrorText(error));
  }
  return fd;
}

StatusOr<UniqueFd> BindAndListen(const SocketAddress& address) {
  return BindSocket(address, /*listens=*/true);
}

StatusOr<UniqueFd> BindOnly(const SocketAddress& address) {
  return BindSocket(address, /*listens=*/false);
}

StatusOr<SocketAddress> BoundAddress(int fd) {
  sockaddr_storage storage{};
  socklen_t length = sizeof storage;
  if (::getsockname(fd, reinterpret_cast<sockaddr*>(&storage), &length) != 0) {
    return Unavailable("listening socket has no address: {}", ErrorText(errno));
  }
  return SocketAddress(reinterpret_cast<const sockaddr*>(&storage), length);
}

}  // namespace sluice::net

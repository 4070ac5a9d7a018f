// SPDX-License-Identifier: Apache-2.0
#pragma once

// Opens the listening sockets for a list of addresses.
//
// `:PORT` and `[::]:PORT` stand for all addresses of both families. They get one socket for each,
// so an IPv4 client never appears under an IPv4-mapped address. A family is left out if another
// entry has the same port in that family. `:PORT` also works without IPv6, and `[::]:PORT` also
// while another process has the port in IPv4.
//
// Threading: any thread.

#include <functional>
#include <string>
#include <vector>

#include "net/socket_address.h"
#include "net/unique_fd.h"
#include "sluice/status.h"

namespace sluice::listener {

struct ListenEntry {
  net::SocketAddress address;
  bool is_host_omitted = false;  ///< `address` is 0.0.0.0 then.

  /// `:PORT`, or what SocketAddress::Parse accepts. Errors: INVALID_ARGUMENT.
  static StatusOr<ListenEntry> Parse(const std::string& text);
};

struct BoundSocket {
  net::UniqueFd fd;
  net::SocketAddress address;  ///< With the actual port.
};

using BindFunction = std::function<StatusOr<net::UniqueFd>(const net::SocketAddress&)>;

/// The sockets in the order of `entries`. Those of one entry have the same port, also for port 0.
/// Errors: as net::BindAndListen.
StatusOr<std::vector<BoundSocket>> BindSockets(const std::vector<ListenEntry>& entries,
                                               const BindFunction& bind = net::BindAndListen);

}  // namespace sluice::listener

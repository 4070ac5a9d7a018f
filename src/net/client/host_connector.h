// SPDX-License-Identifier: Apache-2.0
#pragma once

// Connects a socket to a host: resolves its name or that of its proxy, tries the addresses, and
// opens a tunnel through the proxy.
//
// Threading: the loop's thread.
// Ownership: destroying a connector cancels it.
// Failure: UNAVAILABLE with the cause, also when the deadline passes.

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "net/client/name_lookup.h"
#include "net/client/proxy.h"
#include "net/client/proxy_tunnel.h"
#include "net/client/socket_connector.h"
#include "net/event_loop.h"
#include "net/unique_fd.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/status.h"

namespace sluice::net {

/// How hosts are found and reached.
struct HostSettings {
  ProxySettings proxy = {};
  std::string name_servers = {};  ///< `address:port,...`; empty: those of the system.
};

class HostConnector final : private LoopTask, private Timer {
 public:
  /// The socket is non-blocking and has TCP_NODELAY.
  using Done = absl::AnyInvocable<void(StatusOr<UniqueFd>)>;

  HostConnector(EventLoop* loop, HostSettings settings, HostPort to, env::MonotonicTime deadline);
  ~HostConnector() override;

  /// `done` is called once, not before this has returned, and may destroy the connector.
  void Start(Done done);

 private:
  void Run() override;
  void Connect(StatusOr<std::vector<SocketAddress>> addresses);
  void OpenTunnel(StatusOr<UniqueFd> socket);
  void OnTimer() override;
  void Finish(StatusOr<UniqueFd> result);

  EventLoop* const loop_;
  const HostSettings settings_;
  const HostPort to_;
  const env::MonotonicTime deadline_;
  Done done_;
  std::optional<Proxy> proxy_;
  // A finished step is kept, since it may still be on the stack.
  std::unique_ptr<NameLookup> lookup_;
  std::unique_ptr<SocketConnector> connector_;
  std::unique_ptr<ProxyTunnel> tunnel_;
};

}  // namespace sluice::net

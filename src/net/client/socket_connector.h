// SPDX-License-Identifier: Apache-2.0
#pragma once

// Connects to the first reachable of several addresses. The next attempt starts when the previous
// one fails or after a short delay, so that an unreachable address costs little.
//
// Threading: the loop's thread.
// Ownership: destroying a connector closes its attempts.
// Failure: UNAVAILABLE with the last failed address and its error. There is no deadline; the kernel
// times out after minutes.

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "net/event_loop.h"
#include "net/socket_address.h"
#include "net/unique_fd.h"
#include "sluice/status.h"

namespace sluice::net {

class SocketConnector final : private Timer {
 public:
  /// The socket is non-blocking and has TCP_NODELAY.
  using Done = absl::AnyInvocable<void(StatusOr<UniqueFd>)>;

  /// Requires: there is an address.
  SocketConnector(EventLoop* loop, std::vector<SocketAddress> addresses);
  ~SocketConnector() override;

  /// `done` is called once, perhaps before this returns, and may destroy the connector.
  void Start(Done done);

 private:
  class Attempt;

  /// Starts attempts until one is in progress, or reports that all have failed. This and End may
  /// destroy the connector.
  void TryNext();
  void End(Attempt* attempt, int error);
  void OnTimer() override { TryNext(); }

  EventLoop* const loop_;
  const std::vector<SocketAddress> addresses_;
  std::size_t next_ = 0;
  std::vector<std::unique_ptr<Attempt>> attempts_;
  Status error_;  // of the last attempt that failed
  Done done_;
};

}  // namespace sluice::net

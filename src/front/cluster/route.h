// SPDX-License-Identifier: Apache-2.0
#pragma once

// A channel to another node, for calls on behalf of clients: to the owner of one epoch, or to a
// node of a shard. Hold it only to start a call: the calls end with it.
//
// Threading: any thread, except that the loop's must not destroy it.

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "front/cluster/proof.h"
#include "front/cluster/protocol.h"
#include "net/client/grpc_channel.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/status.h"

namespace sluice::front::cluster {

/// What differs between the two kinds of nodes. The defaults are those of an owner.
struct Counterpart {
  std::string name = "the owner of the cluster";
  std::string_view proof_header = kProofHeader;
  std::string_view tunnel_path = kForwardPath;
  /// A forwarded call has ended with UNAVAILABLE. Must not block.
  std::function<void()> on_unavailable = [] {};
};

struct Route {
  Route(ProofKey proof_key, std::shared_ptr<net::LoopThread> thread,
        net::GrpcChannelOptions options, Counterpart other = {})
      : key(std::move(proof_key)),
        counterpart(std::move(other)),
        channel(std::move(thread), std::move(options)) {}

  /// A request with the proof that it is made for `client`.
  [[nodiscard]] net::GrpcRequest Request(std::string_view path, const net::PeerInfo& client,
                                         Duration timeout,
                                         std::vector<net::HttpHeader> metadata = {}) const {
    metadata.push_back({std::string(counterpart.proof_header), MakeProof(key, path, client)});
    return {std::string(path), timeout, std::move(metadata)};
  }

  const ProofKey key;
  const Counterpart counterpart;
  net::GrpcChannel channel;
};
using RouteOr = StatusOr<std::shared_ptr<Route>>;

/// A call that needs a route.
struct RouteWait {
  env::MonotonicTime since = std::chrono::steady_clock::now();
  env::MonotonicTime deadline = env::MonotonicTime::max();
  /// Why the last route has not delivered the call; OK before the first.
  Status failure = {};

  [[nodiscard]] env::MonotonicTime Until(Duration wait_max) const {
    return std::min(deadline, env::After(since, wait_max));
  }
  [[nodiscard]] Duration TimeLeft() const {
    return deadline == env::MonotonicTime::max()
               ? absl::InfiniteDuration()
               : absl::FromChrono(deadline - std::chrono::steady_clock::now());
  }
};

/// Called once. Must not block.
using FoundRoute = absl::AnyInvocable<void(const RouteOr&)>;
/// Finds a route, and waits a few seconds if there is none. It may call back before it returns, but
/// after a failure only with an error: the caller may then be on the thread of a route's loop.
using FindRoute = std::function<void(const RouteWait&, FoundRoute)>;

/// For a call that neither waits nor is retried.
[[nodiscard]] inline FindRoute OnlyRoute(const std::shared_ptr<Route>& route) {
  return [weak = std::weak_ptr(route)](const RouteWait& wait, FoundRoute found) {
    if (!wait.failure.ok()) return found(wait.failure);
    const std::shared_ptr<Route> held = weak.lock();
    found(held != nullptr ? RouteOr(held) : Unavailable("the other node is no longer used"));
  };
}

}  // namespace sluice::front::cluster

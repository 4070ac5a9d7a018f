// SPDX-License-Identifier: Apache-2.0
#pragma once

// A channel to another node, for calls on behalf of clients: to the owner of one epoch, or to a
// node of a shard. Hold it only to start a call: the calls end with it.
//
// Threading: any thread, except that the loop's must not destroy it.

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "front/cluster/proof.h"
#include "front/cluster/protocol.h"
#include "net/client/grpc_channel.h"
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

}  // namespace sluice::front::cluster

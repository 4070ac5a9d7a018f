// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides which shard serves a call, by the resource in its request, and forwards it there as a
// standby does. A call passes the access control of both nodes, each time as its client. One that
// comes from another shard is served or refused, never forwarded to a third.
//
// It stands in front of cluster::Router: a standby sends the calls for other shards directly to
// them, and leaves the rest to its owner.
//
// Threading: any thread; nothing blocks.
// Ownership: the dependencies outlive it, and it outlives the server that has its methods.

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "front/cluster/http_tunnel.h"
#include "front/rest/rest_api.h"
#include "front/sharding/shard_links.h"
#include "front/sharding/spanning_calls.h"
#include "net/grpc_handler.h"
#include "shards/ownership.h"
#include "sluice/env/mutex.h"

namespace sluice::front::sharding {

/// Whether another shard has sent the request. The server refuses the header from clients.
[[nodiscard]] inline bool IsFromShard(const net::HttpRequest& request) {
  return request.FindHeader(cluster::kShardProofHeader) != nullptr;
}

class ShardRouter final : public RestInterceptor, private net::GrpcGuard {
 public:
  struct Dependencies {
    const shards::Ownership* ownership = nullptr;
    ShardLinks* links = nullptr;
    env::Executor* worker = nullptr;
    const env::Clock* clock = nullptr;  // of page tokens
    /// False on a node of a cluster that does not hold the lease.
    std::function<bool()> is_ready;
  };

  explicit ShardRouter(Dependencies dependencies)
      : parts_(std::move(dependencies)),
        spanning_({parts_.ownership, parts_.links, parts_.worker, parts_.clock}) {}

  /// As cluster::Router::Wrap.
  [[nodiscard]] net::GrpcMethods Wrap(net::GrpcMethods local, cluster::HandleRequest handle);

  /// Forwards or refuses a request about `name`, unless it is for this shard. Returns whether it
  /// has taken the request and the responder.
  bool Take(std::string_view name, net::HttpRequest& request, net::HttpResponder& responder);
  /// Takes the calls whose path does not name their shard.
  bool Intercept(const net::HttpRequest& http, google::protobuf::Message& request,
                 google::protobuf::Message& response, Call& call) override;

  /// Tells other nodes why this one has not adopted the list of its configuration.
  void SetRefusal(std::string reason);
  [[nodiscard]] std::uint64_t forwarded_count() const { return forwarded_; }

 private:
  class RoutedMethod;
  class SpanningMethod;

  /// The shard to which a call goes; nothing if that is this one. Errors: UNAVAILABLE.
  StatusOr<std::optional<std::string>> Locate(std::string_view resource, bool is_from_shard);
  bool Admit(std::string_view path, net::GrpcCall* call) override;
  void Describe(const cluster::wire::DescribeRequest& request,
                cluster::wire::DescribeResponse* response);

  const Dependencies parts_;
  const SpanningCalls spanning_;
  net::GrpcMethods local_;
  /// The methods that Intercept takes, by the type of their request. Constant after Wrap.
  std::map<const google::protobuf::Descriptor*, const google::protobuf::MethodDescriptor*>
      intercepted_;
  std::atomic<std::uint64_t> forwarded_ = 0;

  env::Mutex mutex_;
  std::string refusal_ ABSL_GUARDED_BY(mutex_);
  shards::StatePtr described_ ABSL_GUARDED_BY(mutex_);
  std::string described_text_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::front::sharding

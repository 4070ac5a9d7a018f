// SPDX-License-Identifier: Apache-2.0
#pragma once

// StreamingPull over gRPC. Each call is an object on the loop of its connection, which forwards the
// events of the call to a PullStream and starts its operations.
//
// Threading: as net/grpc_handler.h.
// Ownership: the dependencies outlive this object. The server waits for all streams before it
// destroys its methods.

#include <mutex>

#include "absl/container/flat_hash_set.h"
#include "front/pubsub/service.h"
#include "net/grpc_handler.h"

namespace sluice::front {

class StreamingPull final : public net::GrpcMethod {
 public:
  explicit StreamingPull(const PubsubDependencies* dependencies) : parts_(*dependencies) {}

  net::GrpcHandler* Begin(net::GrpcCall* call) override;
  /// Ends all streams with UNAVAILABLE after their current write, and new ones immediately.
  void BeginDrain() override;

 private:
  class Stream;

  void Add(Stream* stream);
  void Remove(Stream* stream);

  const PubsubDependencies& parts_;
  std::mutex mutex_;  // guards the rest
  absl::flat_hash_set<Stream*> streams_;
  bool is_draining_ = false;
};

}  // namespace sluice::front

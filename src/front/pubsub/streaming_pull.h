// SPDX-License-Identifier: Apache-2.0
#pragma once

// StreamingPull over gRPC. Each call is an object on the loop of its connection, which forwards the
// events of the call to a PullStream and starts its operations.
//
// Threading: as net/grpc_handler.h.
// Ownership: the dependencies outlive this object. The server waits for all streams before it
// destroys its methods.

#include "absl/container/flat_hash_set.h"
#include "front/pubsub/service.h"
#include "net/grpc_handler.h"
#include "sluice/env/mutex.h"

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
  env::Mutex mutex_;
  absl::flat_hash_set<Stream*> streams_ ABSL_GUARDED_BY(mutex_);
  bool is_draining_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace sluice::front

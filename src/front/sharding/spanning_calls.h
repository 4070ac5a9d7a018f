// SPDX-License-Identifier: Apache-2.0
#pragma once

// The methods whose response depends on several shards: lists of a project or location, which are
// merged, and lookups of what has no home. The node calls its own shard like the others.
//
// Threading: any thread; `done` runs on the worker, or at once with an error.
// Ownership: the dependencies outlive this, and this outlives its calls.
// Failure: a list fails with UNAVAILABLE if a shard that may have a part of it does; so does a
// lookup, unless another shard finds the resource.

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <functional>
#include <string>

#include "env/executor.h"
#include "front/sharding/shard_links.h"
#include "shards/ownership.h"
#include "sluice/env/clock.h"
#include "sluice/status.h"

namespace sluice::front::sharding {

/// "/google.pubsub.v1.Publisher/Publish"
[[nodiscard]] std::string PathOf(const google::protobuf::MethodDescriptor& method);

class SpanningCalls {
 public:
  struct Dependencies {
    const shards::Ownership* ownership = nullptr;
    const ShardLinks* links = nullptr;
    env::Executor* worker = nullptr;
    const env::Clock* clock = nullptr;  // of page tokens
  };
  /// Gets the serialized response.
  using Done = std::function<void(StatusOr<std::string>)>;

  explicit SpanningCalls(const Dependencies& dependencies) : parts_(dependencies) {}

  [[nodiscard]] static bool Has(const google::protobuf::MethodDescriptor& method);
  /// May change the request. Requires: Has(method).
  void Run(const google::protobuf::MethodDescriptor& method, google::protobuf::Message& request,
           const Client& client, Done done) const;

 private:
  const Dependencies parts_;
};

}  // namespace sluice::front::sharding

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Wraps the engine of a shard, and checks every command that creates a resource, whichever API it
// came from. This shard must serve the new resource, and the resource must not refer to resources
// of another shard. After a restore, nothing is dispatched at first, because the restored queues
// may have moved to another shard. Dispatching starts once all shards have agreed on the shard
// list, which says which shard has which resource. That agreement is called confirming the list.
//
// Threading: the same as Engine.
// Ownership: `engine` and `ownership` must outlive the commands that are submitted here.

#include <atomic>

#include "engine/engine.h"
#include "server/forwarding_engine.h"
#include "shards/ownership.h"

namespace sluice::server {

class ShardEngine final : public ForwardingEngine {
 public:
  ShardEngine(engine::Engine* engine, shards::Ownership* ownership)
      : ForwardingEngine(engine), ownership_(*ownership) {}

  /// Errors: besides the engine's errors, UNAVAILABLE if this shard may not create the resource,
  /// and FAILED_PRECONDITION for a reference to another shard.
  void Submit(engine::Command command, engine::Done done) override;

  void StartDispatch() override;
  /// Call this after the shard's state has changed. It starts dispatching if StartDispatch was
  /// waiting for the shard list to be confirmed.
  void OnStateChanged();

 private:
  shards::Ownership& ownership_;
  std::atomic<bool> is_dispatch_pending_ = false;
};

}  // namespace sluice::server

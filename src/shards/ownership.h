// SPDX-License-Identifier: Apache-2.0
#pragma once

// The state by which a node routes calls, and the gate that keeps it from creating a resource while
// it gives that name away.
//
// Threading: any thread; nothing blocks. The mutex is a leaf.

#include <atomic>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "shards/shard_state.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::shards {

class Ownership {
 public:
  /// Serves nothing, and routes by `configured`.
  Ownership(std::string shard, ShardList configured)
      : state_(std::make_shared<const ShardState>(
            ShardState{.shard = std::move(shard), .list = std::move(configured)})) {}

  [[nodiscard]] StatePtr state() const;
  /// Also ends a release.
  void Set(StatePtr state);

  /// Whether the state is this node's own. That of a standby is a copy of its owner's.
  [[nodiscard]] bool is_active() const { return is_active_; }
  void Activate() { is_active_ = true; }

  /// Errors: those of CheckServed, and INTERNAL for an unknown kind of resource.
  /// After OK, EndCreation must follow once the engine has replied.
  Status BeginCreation(const std::string& resource);
  void EndCreation(const std::string& resource);
  /// Until Set, refuses to create what `next` gives to other shards. Returns the creations in
  /// flight; all earlier ones are in the engine.
  std::vector<std::string> BeginRelease(const ShardList& next);

 private:
  mutable env::Mutex mutex_;
  StatePtr state_ ABSL_GUARDED_BY(mutex_);
  std::optional<ShardList> releasing_ ABSL_GUARDED_BY(mutex_);
  std::multiset<std::string> creating_ ABSL_GUARDED_BY(mutex_);  // bounded by the engine's inbox
  std::atomic<bool> is_active_ = false;
};

/// UNAVAILABLE with the reason, unless the shard serves the resource.
Status CheckServed(const ShardState& state, std::string_view resource);

}  // namespace sluice::shards

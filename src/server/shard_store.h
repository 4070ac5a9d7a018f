// SPDX-License-Identifier: Apache-2.0
#pragma once

// Loads and saves the state of a shard, which mainly consists of the list that says which shard has
// which resource. A server outside a cluster keeps the state in a file of its data directory, and a
// cluster keeps it in the journal. With `in_memory`, it is not stored.
//
// Threading: one thread at a time. Calls block. A standby may only call Load.
// Ownership: the file system and the cluster node must outlive this object.

#include <optional>
#include <string>

#include "engine/cluster/cluster_node.h"
#include "env/file_system.h"
#include "shards/shard_state.h"
#include "sluice/status.h"

namespace sluice::server {

struct ShardStore {
  /// Returns the stored state, or nullopt if the data does not belong to a shard.
  /// Errors: I/O errors, and the errors of shards::DecodeState.
  StatusOr<std::optional<shards::ShardState>> Load() const;
  /// Stores `state`, which is durable when the call returns. After an error, either the old or the
  /// new state may be stored.
  Status Save(const shards::ShardState& state) const;
  /// Deletes the stored state. Call it when a former shard starts without the setting `shard`, and
  /// so would serve every resource. That is allowed only if no other shard is left.
  /// Errors: ABORTED if the stored list still has other shards.
  Status Leave() const;

  env::FileSystem* files = nullptr;
  std::string path;                     // empty with `in_memory`
  engine::ClusterNode* node = nullptr;  // null without a cluster
};

inline constexpr char kSharedShardsName[] = "shards";

/// Copies the shard's state from `store` to the file at `path`, for a node that leaves its cluster.
Status DetachShardState(const store::Store& store, env::FileSystem& files, const std::string& path);

}  // namespace sluice::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Where a shard keeps its state: in a file of the data directory, in the journal of its cluster,
// or nowhere with `in_memory`.
//
// Threading: one thread at a time; blocks. A standby may only load.
// Ownership: the file system and the node outlive it.

#include <optional>
#include <string>

#include "engine/cluster/cluster_node.h"
#include "env/file_system.h"
#include "shards/shard_state.h"
#include "sluice/status.h"

namespace sluice::server {

struct ShardStore {
  /// Nothing if the data has not been a shard. Errors: as shards::DecodeState; those of I/O.
  StatusOr<std::optional<shards::ShardState>> Load() const;
  /// Durable when it returns. After an error, either state may be stored.
  Status Save(const shards::ShardState& state) const;
  /// For a server without the setting `shard`, which would serve every name. Forgets the state if
  /// no other shard is left. Errors: otherwise ABORTED.
  Status Leave() const;

  env::FileSystem* files = nullptr;
  std::string path;                     // empty: in memory
  engine::ClusterNode* node = nullptr;  // null without a cluster
};

inline constexpr char kSharedShardsName[] = "shards";

/// Copies the state from the store of a node that leaves its cluster to the file.
Status DetachShardState(const store::Store& store, env::FileSystem& files, const std::string& path);

}  // namespace sluice::server

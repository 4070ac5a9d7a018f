// SPDX-License-Identifier: Apache-2.0
#pragma once

// The declarations that the owners of a cluster have applied (docs/format/records.md). A takeover
// applies only those that have changed, so that it undoes nothing that an operator has done since.
// For the same reason, a node applies none if the cluster has applied a file that was read later.
//
// Threading: one thread; calls block. Ownership: the node outlives it.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "config/config.h"
#include "engine/cluster/cluster_node.h"

namespace sluice::server {

inline constexpr char kSharedDeclarationsName[] = "declarations";

/// Identifies the declarations of a configuration file, including those for other shards.
struct DeclaredVersion {
  [[nodiscard]] static DeclaredVersion Of(const config::Config& config, Time read_at);

  std::uint64_t digest = 0;
  Time read_at;
};

class AppliedDeclarations {
 public:
  /// `declared` is what is about to be applied.
  AppliedDeclarations(engine::ClusterNode& node, const config::Config& declared,
                      const DeclaredVersion& version);

  [[nodiscard]] bool empty() const { return declared_.empty(); }
  /// Whether the cluster has applied other declarations, which a node has read more recently.
  [[nodiscard]] bool IsOutdated(Time now) const;
  /// Marks the declarations that are unchanged. A changed one does not end a pause if it declared
  /// the resource as running before, too.
  void KeepSettings(config::Config* declared) const;
  /// Stores the declarations, except for those that `failures` name.
  Status Save(const std::vector<std::string>& failures);

 private:
  struct Entry {
    std::uint64_t digest = 0;
    bool is_running = false;
    friend bool operator==(const Entry&, const Entry&) = default;
  };

  engine::ClusterNode& node_;
  const DeclaredVersion version_;
  DeclaredVersion stored_version_;
  std::map<std::uint64_t, Entry> stored_;  // by the digest of the name
  std::map<std::string, Entry> declared_;  // by name
};

/// Removes the declarations that KeepSettings has marked and that `on_disk` no longer has. A node
/// that has not reloaded its file would otherwise recreate what an operator has just retired.
void OmitWithdrawn(const config::Config& on_disk, config::Config* declared);

}  // namespace sluice::server

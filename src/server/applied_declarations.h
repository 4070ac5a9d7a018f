// SPDX-License-Identifier: Apache-2.0
#pragma once

// The declarations that the owners of a cluster have applied (docs/format/records.md). A takeover
// applies only those that have changed, so that it undoes nothing that an operator has done since.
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

class AppliedDeclarations {
 public:
  /// `declared` is what is about to be applied.
  AppliedDeclarations(engine::ClusterNode& node, const config::Config& declared);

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
  std::map<std::uint64_t, Entry> stored_;  // by the digest of the name
  std::map<std::string, Entry> declared_;  // by name
};

}  // namespace sluice::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads and writes the cluster mark, an empty file that says which cluster a data directory or a
// scheduled backup belongs to. The cluster's id is part of the file's name, so it survives damage
// to the content of files (docs/format/journal.md).
//
// Threading: any thread; the functions block.

#include <cstdint>
#include <string>

#include "env/file_system.h"

namespace sluice::server {

struct ClusterMark {
  std::uint64_t cluster_id = 0;  // 0 if there is no mark
  /// In a backup, the cluster's count of recoveries at that time. The count grows whenever an
  /// operator recovers the cluster from a loss of journal records.
  std::uint64_t recoveries = 0;

  friend bool operator==(const ClusterMark&, const ClusterMark&) = default;
};

[[nodiscard]] ClusterMark ReadClusterMark(const env::FileSystem& files, const std::string& dir);
/// Replaces the mark in `dir`. Passing a default ClusterMark removes the mark.
Status WriteClusterMark(env::FileSystem& files, const std::string& dir, const ClusterMark& mark);

}  // namespace sluice::server

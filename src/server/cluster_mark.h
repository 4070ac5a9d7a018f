// SPDX-License-Identifier: Apache-2.0
#pragma once

// The file that says to which cluster a data directory or a scheduled backup belongs. The id is in
// its name, so that it survives damage to the content of files (docs/format/journal.md).
//
// Threading: any thread; the functions block.

#include <cstdint>
#include <string>

#include "env/file_system.h"

namespace sluice::server {

struct ClusterMark {
  std::uint64_t cluster_id = 0;  // 0: there is no mark
  std::uint64_t recoveries = 0;  // in a backup: the cluster's count when it was written

  friend bool operator==(const ClusterMark&, const ClusterMark&) = default;
};

[[nodiscard]] ClusterMark ReadClusterMark(const env::FileSystem& files, const std::string& dir);
/// Replaces or, with the default value, removes the mark.
Status WriteClusterMark(env::FileSystem& files, const std::string& dir, const ClusterMark& mark);

}  // namespace sluice::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Where a server writes its scheduled backups: a folder or a bucket. A target sees only the backups
// of this server's data, and never changes any others.
//
// Threading: one thread; calls block. Ownership: the context outlives it.

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "server/cluster_mark.h"
#include "server/parts.h"

namespace sluice::server {

class BackupTarget {
 public:
  struct Dependencies {
    const Context& context;
    std::string series;                     // "sluice-" and an id of the data
    std::function<Status()> check_running;  // fails once the target must give up
    std::function<void()> on_progress;      // an upload has verified or stored another part
    std::function<bool()> is_last;          // no later backup will make up for this one
  };

  virtual ~BackupTarget() = default;

  /// Looks at what is really there. Returns the time of the newest backup if that is whole, has
  /// this mark, and is not from the future. The other two calls rely on what it has seen.
  virtual StatusOr<std::optional<Time>> FindNewest(const ClusterMark& mark, Time now) = 0;
  /// Writes and verifies a backup, and returns where it is. Errors: DATA_LOSS if it is damaged.
  virtual StatusOr<std::string> Write(const ClusterMark& mark, Time now) = 0;
  /// Removes old backups, as many as it can, and returns the first error.
  /// Requires: the newest one is usable.
  virtual Status Prune() = 0;
  /// How often FindNewest should be called.
  [[nodiscard]] virtual Duration check_interval() const = 0;
};

[[nodiscard]] std::unique_ptr<BackupTarget> MakeFolderTarget(BackupTarget::Dependencies parts);
[[nodiscard]] std::unique_ptr<BackupTarget> MakeBucketTarget(BackupTarget::Dependencies parts);

/// The folder of the data directory in which an upload keeps its files.
inline constexpr char kStagingDirName[] = "backup.outgoing";

}  // namespace sluice::server

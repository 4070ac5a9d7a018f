// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface to the folder or bucket to which a server writes its scheduled backups. A target
// sees only the backups of this server's data, and never changes any other backups.
//
// Threading: use it from one thread. Calls block.
// Ownership: the context must outlive the target.

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "server/backup/bucket.h"
#include "server/backup/takeover.h"
#include "server/cluster_mark.h"
#include "server/parts.h"

namespace sluice::server {

class BackupTarget {
 public:
  struct Dependencies {
    const Context& context;
    std::string series;  // "sluice-" and an id of the data
    /// Returns an error once the target must abandon its work. Several threads may call it at once.
    std::function<Status()> check_running;
    /// Says how requests to a bucket are retried. `check_running` cancels them.
    BucketOptions retries;
    /// Returns true while a stopping server writes its final backup.
    std::function<bool()> is_last;
    const Takeover* takeover;  // null without backup.restore_if_empty
  };

  virtual ~BackupTarget() = default;

  /// Lists the backups that actually exist. Returns the time of the newest backup if that backup is
  /// usable: it is complete, it is not dated in the future, it does not say that the server has
  /// stopped, and its cluster id and count of recoveries equal those in `mark` (cluster_mark.h).
  /// Otherwise returns nullopt. Write and Prune rely on the listing from this call.
  virtual StatusOr<std::optional<Time>> FindNewest(const ClusterMark& mark, Time now) = 0;
  /// Writes and verifies a backup, and returns its location.
  /// Errors: DATA_LOSS if the backup is damaged.
  virtual StatusOr<std::string> Write(const ClusterMark& mark, Time now) = 0;
  /// Removes as many old backups as it can, and returns the first error.
  /// Requires: the newest backup is usable.
  virtual Status Prune() = 0;
  /// How often FindNewest should be called.
  [[nodiscard]] virtual Duration check_interval() const = 0;
};

[[nodiscard]] std::unique_ptr<BackupTarget> MakeFolderTarget(BackupTarget::Dependencies parts);
[[nodiscard]] std::unique_ptr<BackupTarget> MakeBucketTarget(BackupTarget::Dependencies parts);

/// The folder within the data directory that holds a backup's files while they are uploaded.
inline constexpr char kStagingDirName[] = "backup.outgoing";

}  // namespace sluice::server

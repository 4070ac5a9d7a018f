// SPDX-License-Identifier: Apache-2.0
#pragma once

// Notices that a data directory is outdated: another copy of the same server has written a backup
// since the directory was restored or last backed up. That happens if a restore ran before the old
// server had stopped, or if an old disk comes back after a replacement has run. The directory then
// lacks the work of the other copy, and its next backup would be mistaken for the most complete
// one.
//
// Threading: call these functions from one thread. They block.

#include <optional>
#include <span>
#include <string>

#include "env/file_system.h"
#include "server/backup/archive.h"

namespace sluice::server {

/// Records in `dir` that it was restored from `source`, whose manifest is `manifest`. `listed` has
/// the backups that were in the bucket at that time. None of these backups makes `dir` outdated or
/// raises an alert (takeover.h), because an operator may restore an earlier backup on purpose.
Status RecordRestore(env::FileSystem& files, const std::string& dir, const StoredBackup& source,
                     const Manifest& manifest, std::span<const StoredBackup> listed);

/// Returns the latest of the backups that make `dir` outdated, if there are any.
[[nodiscard]] std::optional<StoredBackup> FindNewerBackup(env::FileSystem& files,
                                                          const std::string& dir,
                                                          std::span<const StoredBackup> backups);

}  // namespace sluice::server

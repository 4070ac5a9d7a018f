// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides which backup is "the newest", for `sluice restore` and for backup.restore_if_empty. It
// chooses only if all backups come from one server. One server can have several series of backups,
// because it begins a new series whenever it is restored or copied (generation.h). These series
// must not overlap in time. In any other case, the operator must choose, because the histories of
// two servers cannot be merged later.
//
// Threading: any thread. ChooseNewest blocks only if `exact_time` blocks.

#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "server/backup/archive.h"

namespace sluice::server {

/// Returns the exact time of a backup, as BackupArchive::ExactTimeOf does. It is needed only to
/// order backups from the same second.
using ExactBackupTime = std::function<std::optional<Time>(const StoredBackup&)>;
/// As BackupArchive::IsOfHeldCopy.
using IsOfHeldCopy = std::function<bool(const StoredBackup&)>;

/// Requires: `backups` is not empty, and lists the backups of each series in the order in which
/// they were written.
/// Errors: INVALID_ARGUMENT if the operator must choose.
StatusOr<StoredBackup> ChooseNewest(std::span<const StoredBackup> backups,
                                    const ExactBackupTime& exact_time,
                                    const IsOfHeldCopy& is_held = nullptr);

/// Returns the earliest backup of each series that was probably a rehearsal: a held copy wrote its
/// newest backup, and a copy of the same server that is not held has written a later one.
[[nodiscard]] std::vector<StoredBackup> FindRehearsals(std::span<const StoredBackup> backups,
                                                       const ExactBackupTime& exact_time,
                                                       const IsOfHeldCopy& is_held);

}  // namespace sluice::server

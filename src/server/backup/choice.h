// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides which backup is "the newest", for `sluice restore` and for backup.restore_if_empty. It
// follows one server through its successive generations, and refuses to guess in any other case:
// the histories of two servers cannot be merged later.
//
// Threading: any thread; it blocks if `exact_time` does.

#include <functional>
#include <optional>
#include <span>

#include "server/backup/archive.h"

namespace sluice::server {

/// As BackupArchive::ExactTimeOf. It is needed only for backups of the same second.
using ExactBackupTime = std::function<std::optional<Time>(const StoredBackup&)>;

/// Requires: `backups` is not empty, and has each series in the order in which it was written.
/// Errors: INVALID_ARGUMENT if the operator must choose.
StatusOr<StoredBackup> ChooseNewest(std::span<const StoredBackup> backups,
                                    const ExactBackupTime& exact_time);

}  // namespace sluice::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Makes a data directory from a backup, or only verifies the backup.
//
// Threading: any thread; it blocks.
// Failure: DATA_LOSS for a damaged backup. After an error, `dir` is as it was. After a crash, it is
// marked as incomplete, and no server starts on it.

#include <cstdint>
#include <functional>
#include <string>

#include "server/backup/archive.h"

namespace sluice::server {

using RestoreProgress = std::function<void(std::uint64_t done, std::uint64_t total)>;

/// Errors: ALREADY_EXISTS unless `dir` is missing or blank (DataDirectory::IsBlank).
Status CheckRestoreTarget(const env::FileSystem& files, const std::string& dir);

/// An empty `dir` only verifies. With `accept`, damaged files are written as they are.
/// Errors: also those above; RESOURCE_EXHAUSTED.
Status Restore(const BackupArchive& archive, const StoredBackup& backup, env::FileSystem& files,
               const std::string& dir, const RestoreProgress& progress, const AcceptDamage& accept);

}  // namespace sluice::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

// A consistent copy of the data of a running server (ARCHITECTURE.md, rule 8): a checkpoint of the
// store, and the log from a position before it, in a new directory with the layout of a data
// directory. To restore a backup, start a server on it.
//
// The manifest is written last: a directory without it is not a backup. A copy that cannot be
// finished is removed.

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "log/log.h"
#include "sluice/status.h"
#include "store/store.h"

namespace sluice::env {
class FileSystem;
}  // namespace sluice::env

namespace sluice::engine {

/// Names inside a data directory, and so inside a backup.
inline constexpr char kLogDirName[] = "log";
inline constexpr char kStoreDirName[] = "store";
inline constexpr char kBackupManifestName[] = "BACKUP-COMPLETE";
/// Present from the first step to the last of a backup.
inline constexpr char kBackupStartedName[] = "BACKUP-STARTED";
inline constexpr char kSigningKeysName[] = "signing-keys.json";

struct BackupSource {
  env::FileSystem& files;
  std::string log_dir;
  log::Log& log;
  store::Store& store;
  /// Small files that are only ever replaced as a whole; copied if they exist.
  std::vector<std::string> others;
  /// Returns when everything appended to the log before is on disk.
  std::function<void()> sync_log;
  /// A backup fails rather than leave less than this on its disk, or less than twice as much on the
  /// disk of the log, where the server would begin to remove its history.
  std::uint64_t free_bytes_reserve;
  /// Once true, the copy stops at its next chunk.
  const std::atomic<bool>& is_stopping;
  /// The backup is only read through ListBackupFiles, and soon removed. Even the files that the
  /// server still writes are then linked, so that it needs no reserve. No server starts on it.
  bool is_staged = false;
};

/// Errors: ALREADY_EXISTS when `dir` exists; RESOURCE_EXHAUSTED, also for the reserve;
/// UNAVAILABLE when the server stops; UNIMPLEMENTED for a store without files; those of the disk.
Status WriteBackup(const BackupSource& source, const std::string& dir);

struct BackupFile {
  std::string name;         // relative to the backup
  std::uint64_t bytes = 0;  // the file of a staged backup may be longer
};

/// The log, the store and the signing keys of the backup in `dir`.
StatusOr<std::vector<BackupFile>> ListBackupFiles(env::FileSystem& files, const std::string& dir);

/// Errors: FAILED_PRECONDITION when `dir` is an incomplete backup.
Status CheckBackupComplete(env::FileSystem& files, const std::string& dir);

}  // namespace sluice::engine

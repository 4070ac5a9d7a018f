// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes a consistent copy of the data of a running server (ARCHITECTURE.md, rule 8). The copy
// consists of a checkpoint of the store, and of the log from a position before that checkpoint. It
// goes into a new directory with the layout of a data directory, so to restore a backup, start a
// server on it.
//
// The manifest is written last, and a directory without it is not a complete backup. A copy that
// cannot be finished is removed.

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
/// A marker file that exists while a backup is being written.
inline constexpr char kBackupStartedName[] = "BACKUP-STARTED";
inline constexpr char kSigningKeysName[] = "signing-keys.json";

struct BackupSource {
  env::FileSystem& files;
  std::string log_dir;
  log::Log& log;
  store::Store& store;
  /// The paths of further files to copy if they exist. They must be small, and must only ever be
  /// replaced as a whole.
  std::vector<std::string> others;
  /// Blocks until the log is on disk, up to the last frame that was appended before the call.
  std::function<void()> sync_log;
  /// A backup fails rather than leave fewer than this many bytes free on its disk. If it shares a
  /// disk with the log, it must leave twice as many, because below that the server would begin to
  /// remove its history.
  std::uint64_t free_bytes_reserve;
  /// Once this becomes true, the copy stops at its next chunk.
  const std::atomic<bool>& is_stopping;
  /// Whether the backup is temporary: it is only read through ListBackupFiles, and removed soon.
  /// Even the log files that the server still writes are then hard-linked, so the backup takes
  /// little space and has to leave only an eighth of `free_bytes_reserve`. It gets no manifest, so
  /// no server starts on it.
  bool is_staged = false;
};

/// Errors: ALREADY_EXISTS if `dir` exists. RESOURCE_EXHAUSTED if the disk is full or the reserve
/// would be used. UNAVAILABLE if the server stops. UNIMPLEMENTED if the store has no files. Errors
/// of the disk are passed on.
Status WriteBackup(const BackupSource& source, const std::string& dir);

struct BackupFile {
  std::string name;         // relative to the backup
  std::uint64_t bytes = 0;  // in a staged backup, the file on disk may be longer than this
};

/// Lists the files of the log, the store and the signing keys in the backup in `dir`.
StatusOr<std::vector<BackupFile>> ListBackupFiles(env::FileSystem& files, const std::string& dir);

/// Errors: FAILED_PRECONDITION when `dir` is an incomplete backup.
Status CheckBackupComplete(env::FileSystem& files, const std::string& dir);

}  // namespace sluice::engine

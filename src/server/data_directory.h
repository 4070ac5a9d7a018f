// SPDX-License-Identifier: Apache-2.0
#pragma once

// The data directory of a server. It is created if it does not exist, and locked as long as this
// object exists, so that two servers never write to it.
//   LOCK     the lock file; remains after the server has stopped
//   log/     the log (src/log)
//   store/   RocksDB (src/store)
//   shards.json        the state of a shard that is a single server (src/shards)
//   last-backup        an empty file whose time is that of the last backup (upkeep.h)
//   started-empty      when a server with backups began without data (backup/empty_start.h)
//   signing-keys.json  the keys of tokens (src/dispatch/tokens), if any were used
// A node of a cluster has further entries for its repair (docs/format/journal.md).
// Only the server's user can read its content. The directory itself keeps the mode with which it
// was created.
//
// Threading: one thread. Failure: see Open.

#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "env/file_system.h"
#include "server/failure.h"

namespace sluice::server {

/// A scheduled backup has this suffix while it is written or removed.
inline constexpr char kPartialSuffix[] = ".partial";

class DataDirectory {
 public:
  /// Finds, without a lock or a write, that `path` is not meant to be a data directory. Failures:
  /// kDataDamaged for an incomplete backup; kSettings for a folder of backups; kOther for a file.
  static std::optional<Failure> Check(env::FileSystem& files, const std::string& path);

  /// Failures: those of Check; kDataInUse if another process has locked it; kOther for I/O errors.
  static std::variant<DataDirectory, Failure> Open(env::FileSystem& files, const std::string& path);

  /// Whether a server has ever used `path` as its data directory.
  static bool WasOpened(const env::FileSystem& files, const std::string& path);

  /// Whether `path` has no data, and nothing else but what a server leaves behind if it ends before
  /// it has any.
  static bool IsBlank(const env::FileSystem& files, const std::string& path);

  /// False only if neither a store nor a file of the log exists.
  [[nodiscard]] bool HasData(const env::FileSystem& files) const;
  /// Completes a committed replacement (data_replacement.h). Requires: the data is not open.
  Status InstallCopy(env::FileSystem& files) const;

  /// Removes the permissions of other users from the data, which a copy made with other tools may
  /// have. Errors: PERMISSION_DENIED for files of another user.
  Status RestrictToOwner() const;

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] std::string log_dir() const;
  [[nodiscard]] std::string store_dir() const;
  [[nodiscard]] std::string signing_keys_path() const;
  [[nodiscard]] std::string shard_state_path() const;

 private:
  DataDirectory(std::string path, std::unique_ptr<env::FileLock> lock)
      : path_(std::move(path)), lock_(std::move(lock)) {}

  std::string path_;
  std::unique_ptr<env::FileLock> lock_;
};

}  // namespace sluice::server

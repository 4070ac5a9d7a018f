// SPDX-License-Identifier: Apache-2.0
#pragma once

// Files in memory, for a server that must leave nothing on disk. Syncs do nothing, since every
// write is as durable as it can be; sim/file_system.h simulates a disk that loses unsynced writes.
//
// Uses memory for written bytes, but not for zeros (sparse_bytes.h).
//
// Threading: any thread. A file has one writer at a time, and readers beside it.
// Failure: only for invalid calls, such as opening a missing file. Folders cannot be renamed.

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "env/file_system.h"
#include "sluice/env/mutex.h"

namespace sluice::env {

class MemoryFileSystem : public FileSystem {
 public:
  MemoryFileSystem();
  ~MemoryFileSystem() override;

  StatusOr<std::unique_ptr<File>> Open(const std::string& path, OpenMode mode) override;
  StatusOr<FileStat> Stat(const std::string& path) const override;
  StatusOr<std::vector<std::string>> List(const std::string& dir) const override;
  Status CreateDirectory(const std::string& dir) override;
  Status Remove(const std::string& path) override;
  Status Rename(const std::string& from, const std::string& to) override;
  Status Link(const std::string& from, const std::string& to) override;
  Status SyncDirectory(const std::string& dir) override;
  StatusOr<std::unique_ptr<FileLock>> Lock(const std::string& path) override;
  /// A large constant: when memory runs out, the process ends.
  StatusOr<std::uint64_t> FreeBytes(const std::string& dir) const override;

  /// The memory of all files, in whole pages.
  [[nodiscard]] std::uint64_t memory_bytes() const;

 private:
  struct Node;
  class Handle;
  class LockHandle;

  Status CheckFolder(const std::string& dir) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable Mutex mutex_;
  std::map<std::string, std::shared_ptr<Node>> names_ ABSL_GUARDED_BY(mutex_);
  std::set<std::string> locks_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::env

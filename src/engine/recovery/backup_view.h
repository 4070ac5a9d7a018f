// SPDX-License-Identifier: Apache-2.0
#pragma once

// A file system through which the log of a backup can be opened without changing it. Opening a log
// may repair it, but a backup's files may be hard links to the files of a running server. So this
// view discards all writes, and shows each file only up to the length that belongs to the backup.
//
// Threading: one thread.
// Ownership: `disk` must outlive the view.

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/recovery/backup.h"
#include "env/file_system.h"

namespace sluice::engine {

class BackupView final : public env::FileSystem {
 public:
  BackupView(env::FileSystem& disk, const std::string& dir, const std::vector<BackupFile>& files)
      : disk_(disk) {
    for (const BackupFile& file : files) bytes_[env::JoinPath(dir, file.name)] = file.bytes;
  }

  StatusOr<std::unique_ptr<env::File>> Open(const std::string& path, env::OpenMode) override {
    const auto found = bytes_.find(path);
    if (found == bytes_.end()) return std::make_unique<Prefix>(nullptr, 0);
    SLUICE_ASSIGN_OR_RETURN(auto file, disk_.Open(path, env::OpenMode::kRead));
    return std::make_unique<Prefix>(std::move(file), found->second);
  }
  StatusOr<env::FileStat> Stat(const std::string& path) const override {
    const auto found = bytes_.find(path);
    return found == bytes_.end() ? disk_.Stat(path) : env::FileStat{found->second};
  }
  StatusOr<std::vector<std::string>> List(const std::string& dir) const override {
    return disk_.List(dir);
  }
  StatusOr<std::uint64_t> FreeBytes(const std::string&) const override { return UINT64_MAX / 2; }
  Status CreateDirectory(const std::string&) override { return {}; }
  Status Remove(const std::string&) override { return {}; }
  Status Rename(const std::string&, const std::string&) override { return {}; }
  Status Link(const std::string&, const std::string&) override { return {}; }
  Status SyncDirectory(const std::string&) override { return {}; }
  StatusOr<std::unique_ptr<env::FileLock>> Lock(const std::string&) override {
    return std::make_unique<env::FileLock>();
  }

 private:
  class Prefix final : public env::File {
   public:
    Prefix(std::unique_ptr<env::File> file, std::uint64_t bytes)
        : file_(std::move(file)), bytes_(bytes) {}

    StatusOr<std::uint64_t> ReadAt(std::uint64_t offset, std::uint64_t bytes,
                                   char* out) const override {
      if (offset >= bytes_) return 0;
      return file_->ReadAt(offset, std::min(bytes, bytes_ - offset), out);
    }
    [[nodiscard]] StatusOr<std::uint64_t> Size() const override { return bytes_; }
    Status WriteAt(std::uint64_t, std::string_view) override { return {}; }
    Status WriteOverZeros(std::uint64_t, std::string_view) override { return {}; }
    Status ZeroAt(std::uint64_t, std::uint64_t) override { return {}; }
    Status SyncData() override { return {}; }
    Status Truncate(std::uint64_t) override { return {}; }

   private:
    const std::unique_ptr<env::File> file_;
    const std::uint64_t bytes_;
  };

  env::FileSystem& disk_;
  std::map<std::string, std::uint64_t> bytes_;  // by path
};

}  // namespace sluice::engine

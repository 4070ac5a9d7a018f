// SPDX-License-Identifier: Apache-2.0
#pragma once

// RocksDB on a file system with injected failures. Test code only.

#include <gtest/gtest.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "store/rocksdb_store.h"
#include "store/testing/scratch_dir.h"

namespace sluice::store {

inline std::unique_ptr<Store> MustOpen(const RocksDbOptions& options) {
  auto store = OpenRocksDb(options);
  SLUICE_CHECK(store.ok(), Message(store.status()));
  return *std::move(store);
}

inline Batch PutOne(std::string_view key, std::string_view value) {
  Batch batch;
  batch.Put(key, value);
  return batch;
}

/// The real file system with injected failures of table files.
class FaultyFiles final : public rocksdb::FileSystemWrapper {
 public:
  FaultyFiles() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}

  const char* Name() const override { return "FaultyFiles"; }

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* dbg) override {
    rocksdb::IOStatus status = target()->NewWritableFile(name, options, file, dbg);
    if (status.ok() && name.ends_with(".sst")) {
      *file = std::make_unique<File>(std::move(*file), this);
    }
    return status;
  }

  rocksdb::IOStatus GetFreeSpace(const std::string& path, const rocksdb::IOOptions& options,
                                 std::uint64_t* free, rocksdb::IODebugContext* dbg) override {
    if (free_bytes == 0) return target()->GetFreeSpace(path, options, free, dbg);
    ++free_space_calls;
    *free = free_bytes;
    return rocksdb::IOStatus::OK();
  }

  std::atomic<std::uint64_t> free_bytes = 0;  // zero: the real number
  std::atomic<int> free_space_calls = 0;
  std::atomic<std::uint64_t> written_bytes = 0;  // to tables
  std::atomic<int> urgent_writes = 0;            // of tables, while RocksDB slows writes down
  std::atomic<bool> is_compaction_held = false;  // notify when it ends
  std::atomic<int> held_compactions = 0;
  std::atomic<bool> is_full = false;
  std::atomic<bool> is_sync_failing = false;

 private:
  class File final : public rocksdb::FSWritableFileOwnerWrapper {
   public:
    File(std::unique_ptr<rocksdb::FSWritableFile> file, FaultyFiles* owner)
        : FSWritableFileOwnerWrapper(std::move(file)), owner_(owner) {}

    using FSWritableFileOwnerWrapper::Append;
    rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* dbg) override {
      // As long as writes are not slowed down, only compactions have this priority.
      if (options.rate_limiter_priority == rocksdb::Env::IO_LOW) {
        if (owner_->is_compaction_held) ++owner_->held_compactions;
        owner_->is_compaction_held.wait(true);
      }
      if (options.rate_limiter_priority == rocksdb::Env::IO_USER) ++owner_->urgent_writes;
      if (owner_->is_full) return rocksdb::IOStatus::NoSpace("injected");
      owner_->written_bytes += data.size();
      return FSWritableFileOwnerWrapper::Append(data, options, dbg);
    }
    rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                             const rocksdb::DataVerificationInfo& info,
                             rocksdb::IODebugContext* dbg) override {
      if (owner_->is_full) return rocksdb::IOStatus::NoSpace("injected");
      owner_->written_bytes += data.size();
      return FSWritableFileOwnerWrapper::Append(data, options, info, dbg);
    }
    rocksdb::IOStatus Sync(const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* dbg) override {
      if (owner_->is_sync_failing) return rocksdb::IOStatus::IOError("injected");
      return FSWritableFileOwnerWrapper::Sync(options, dbg);
    }

   private:
    FaultyFiles* owner_;
  };
};

class RocksDbFaults : public testing::Test {
 protected:
  RocksDbFaults()
      : files_(std::make_shared<FaultyFiles>()),
        env_(rocksdb::NewCompositeEnv(files_)),
        store_(MustOpen({.path = dir_.path(), .env = env_.get()})) {}

  ScratchDir dir_;
  std::shared_ptr<FaultyFiles> files_;
  std::unique_ptr<rocksdb::Env> env_;
  std::unique_ptr<Store> store_;
};

}  // namespace sluice::store

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps compactions from filling the disk.
//
// A compaction writes everything it merges a second time before it deletes its input: hundreds of
// mebibytes. That space may be needed by the log and the store's flushes, whose failure is final. A
// compaction that runs out of space is not: its output is deleted, and RocksDB retries when there
// is room (stalled_compactions.h says what happens until then).
//
// Threading: as the file system that it wraps.

#include <rocksdb/env.h>
#include <rocksdb/options.h>

#include <cstdint>
#include <memory>

namespace sluice::store {

/// Makes the compactions of a database that is opened with `options` leave at least
/// `free_bytes_min` free on the disk: sets `env` and adds a listener. The returned environment must
/// outlive the database.
[[nodiscard]] std::unique_ptr<rocksdb::Env> LimitCompactionSpace(std::uint64_t free_bytes_min,
                                                                 rocksdb::Options* options);

/// While it exists, compactions that run on this thread leave only a quarter of that free, since
/// they are as small as a flush.
class SmallCompaction {
 public:
  SmallCompaction();
  SmallCompaction(const SmallCompaction&) = delete;
  SmallCompaction& operator=(const SmallCompaction&) = delete;
  ~SmallCompaction();

  [[nodiscard]] static bool IsOnThisThread();
};

/// The same for compactions whose output is much smaller than their input. They start even if the
/// disk has no space for a copy of the input.
class ShrinkingCompaction {
 public:
  ShrinkingCompaction();
  ShrinkingCompaction(const ShrinkingCompaction&) = delete;
  ShrinkingCompaction& operator=(const ShrinkingCompaction&) = delete;
  ~ShrinkingCompaction();

  [[nodiscard]] static bool IsOnThisThread();

 private:
  const SmallCompaction small_;
};

}  // namespace sluice::store

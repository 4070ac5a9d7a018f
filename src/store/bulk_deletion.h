// SPDX-License-Identifier: Apache-2.0
#pragma once

// Detects a bulk deletion, such as the erasure of a purged queue, and suspends automatic
// compactions while it lasts. Its tombstones would trigger one after each flush, and each would
// copy the records that are deleted next.
//
// Threading: one thread calls Count, another one Tick; the rest is for any thread.
// Failure: an error of the disk is a background error of the database.

#include <rocksdb/db.h>

#include <atomic>
#include <cstdint>
#include <string>

#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::store {

struct BatchCounts {
  std::uint64_t deletions = 0;  // of single keys
  std::uint64_t value_bytes = 0;
};

class BulkDeletion {
 public:
  /// `gap_max`: see RocksDbOptions::bulk_deletion_gap_max.
  BulkDeletion(rocksdb::DB& db, Duration gap_max) : db_(db), gap_max_(gap_max) {}

  /// Call it before each batch is written. Returns true if a bulk deletion begins.
  bool Count(const BatchCounts& batch);
  /// Call it at intervals while is_active(). Returns true if the deletions have stopped; then call
  /// End.
  [[nodiscard]] bool Tick(Duration elapsed);
  /// Resumes automatic compactions, unless the deletions have resumed since Tick.
  void End();

  [[nodiscard]] bool is_active() const { return is_active_; }

 private:
  void UpdateCompactions() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  [[nodiscard]] std::uint64_t Number(const std::string& property) const;

  rocksdb::DB& db_;
  const Duration gap_max_;
  BatchCounts window_;  // of the thread that counts
  std::atomic<bool> is_active_ = false;

  env::Mutex mutex_;
  Duration gap_ ABSL_GUARDED_BY(mutex_);  // since deletions were last seen
  bool are_compactions_suspended_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_catching_up_ ABSL_GUARDED_BY(mutex_) =
      false;  // level 0 was full, and compactions are still due
};

}  // namespace sluice::store

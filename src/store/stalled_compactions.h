// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps the store writable while compactions find no space on the disk (compaction_space.h), which
// may last for days.
//
// Writes are slowed down until compactions have caught up, and stop at 36 files in level 0. The
// stop is implemented here: from version 8 on, a write that RocksDB has stopped keeps waiting even
// after the compaction has failed. On a full disk they cannot catch up, and the writes are the
// acknowledgements and deletions that free the disk. So the limits on writes are lifted, and the
// small files that flushes leave are merged with each other (small_tables.h).
//
// Threading: any thread.

#include <rocksdb/db.h>
#include <rocksdb/listener.h>

#include <atomic>
#include <string>
#include <unordered_map>

#include "sluice/env/mutex.h"

namespace sluice::store {

/// Whether a compaction ran out of space, which loses nothing: its input still exists.
[[nodiscard]] bool IsCompactionWithoutRoom(rocksdb::BackgroundErrorReason reason,
                                           const rocksdb::Status& error);

class StalledCompactions final : public rocksdb::EventListener {
 public:
  /// `options` are those of the database, which must have this as a listener.
  explicit StalledCompactions(const rocksdb::Options& options);

  /// Waits while level 0 is full and compactions can empty it, then lifts or restores RocksDB's
  /// limits on writes. Call it before each write.
  void AdjustWriteLimits(rocksdb::DB& db);
  /// Call it when RocksDB refused a write as INCOMPLETE, and repeat the write.
  void LiftWriteLimits(rocksdb::DB& db) { SetWriteLimits(db, true); }
  /// Whether a compaction is waiting for space.
  [[nodiscard]] bool is_waiting() const { return is_waiting_; }

  // --- rocksdb::EventListener ---
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override;
  void OnErrorRecoveryEnd(const rocksdb::BackgroundErrorRecoveryInfo& info) override;

 private:
  using Settings = std::unordered_map<std::string, std::string>;

  void WaitForCompactions(rocksdb::DB& db) const;
  void SetWriteLimits(rocksdb::DB& db, bool are_lifted);

  const Settings default_limits_;
  std::atomic<bool> is_waiting_ = false;
  std::atomic<bool> has_failed_ = false;
  std::atomic<bool> are_limits_lifted_ = false;  // in the database's current options
  env::Mutex mutex_;                             // held while they change
};

}  // namespace sluice::store

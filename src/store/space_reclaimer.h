// SPDX-License-Identifier: Apache-2.0
#pragma once

// The thread that frees the disk space of deleted records. It rewrites sparse tables
// (sparse_tables.h) after the store is opened and after flushes and compactions, and ends bulk
// deletions (bulk_deletion.h). It keeps no state on disk, so after a crash it finds the same tables
// again. It sleeps while the tables do not change.
//
// Threading: OnBatch is for the thread that writes; Start and Stop for the one that owns the store.
// Failure: a rewrite that fails is retried.

#include <rocksdb/db.h>
#include <rocksdb/listener.h>

#include <atomic>
#include <cstdint>
#include <optional>
#include <thread>

#include "sluice/env/mutex.h"
#include "sluice/time.h"
#include "store/bulk_deletion.h"
#include "store/sparse_tables.h"

namespace sluice::store {

class SpaceReclaimer final : public rocksdb::EventListener {
 public:
  /// Changes the `options` of a database, which must have this as a listener.
  explicit SpaceReclaimer(rocksdb::Options* options);

  void Start(rocksdb::DB* db, Duration bulk_deletion_gap_max);
  /// Waits for the current rewrite. Call it before the database is closed.
  void Stop();
  /// Call it before each batch is written.
  void OnBatch(const BatchCounts& batch);

  // --- rocksdb::EventListener ---
  void OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo& info) override;
  void OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo& info) override;

 private:
  void Run();
  /// Sleeps until there is work, and then for a tick. False when the thread is to end.
  bool WaitForTick();
  void EndBulkDeletion();
  void Reclaim(const SparseTables::Search& search);
  void Wake();

  SparseTables tables_;
  const std::uint64_t calm_bytes_max_;  // of values written in a tick
  rocksdb::DB* db_ = nullptr;
  std::optional<BulkDeletion> bulk_deletion_;

  std::atomic<std::uint64_t> written_bytes_ = 0;  // of values, since the last tick
  std::atomic<bool> have_tables_changed_ = true;  // since the last search
  std::atomic<bool> has_flushed_ = false;         // during the bulk deletion
  std::atomic<bool> is_stopping_ = false;

  // Of the thread.
  Duration next_search_in_;
  bool were_upper_levels_skipped_ = false;

  env::Mutex mutex_;  // for waiting
  env::CondVar changed_;
  std::thread thread_;
};

}  // namespace sluice::store

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The SQLite file of a folder store: its schema, write transactions, checkpoints and disk space.
// docs/format/workqueue-folder.md describes the files and the rules that processes follow.
//
// Checkpoints. SQLite before 3.51.3 can lose commits if one connection restarts the write-ahead log
// while another begins a checkpoint (the WAL-reset bug). Only a writer restarts the log, so every
// checkpoint here runs on a second connection while the first holds the write lock. SQLite's own
// blocking modes would not do: they continue without that lock when it is busy.
//
// Space. A commit first reserves what its checkpoint will add to the database file, so the log can
// always be emptied and reused. Commits that add objects must leave a further reserve. Moves may
// use most of it; the rest is for the log of deletions, which are the way out of a full disk.
//
// Threading: one thread at a time. Ownership: statements of `writer` must be destroyed first.
// Failure: as sqlite.h; DEADLINE_EXCEEDED if another process keeps the write lock.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>

#include "commit_queue.h"
#include "space_reserve.h"
#include "sqlite.h"

namespace sluice::workqueue {

class FolderDatabase {
 public:
  /// `dir` must exist; the file is created if it is missing.
  static StatusOr<std::unique_ptr<FolderDatabase>> Open(const std::string& dir);
  ~FolderDatabase();
  FolderDatabase(const FolderDatabase&) = delete;
  FolderDatabase& operator=(const FolderDatabase&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }
  /// The connection of Transact.
  [[nodiscard]] SqliteConnection& writer() { return *writer_; }

  /// Runs `body` in a write transaction. On a full disk it is rolled back and run again after space
  /// has been freed.
  Status Transact(CommitQueue::Sync sync, const std::function<Status()>& body);
  /// What a transaction does, in the order of how much space it must leave.
  enum class Use : std::uint8_t { kDelete, kMove, kAdd };
  /// Called by `body` for each change. The last in the order counts.
  void MarkUse(Use use) { use_ = std::max(use_, use); }

 private:
  explicit FolderDatabase(const std::string& dir);

  Status Connect();
  Status CreateOrCheckSchema();
  Status LockForWriting();
  Status InTransaction(const std::function<Status()>& body);
  Status ReadSizes();
  Status ReserveForCommit();
  /// What the next checkpoint adds to the file.
  [[nodiscard]] std::int64_t PendingBytes() const;

  /// False if a part of the log could not be copied yet.
  StatusOr<bool> Checkpoint();
  void TruncateLog();
  [[nodiscard]] bool IsLogTruncated() const;
  enum class Freed : std::uint8_t { kNothing, kSome, kAll };
  Freed FreeSpace(int retry);
  void ShrinkIfSparse();

  static constexpr std::int64_t kNoFailure = std::numeric_limits<std::int64_t>::max();

  const std::string path_;
  SpaceReserve reserve_;
  int log_frames_ = 0;
  std::optional<SqliteConnection> checkpointer_;
  std::optional<SqliteConnection> writer_;
  SqliteStatement page_count_;
  SqliteStatement freelist_count_;
  bool is_open_ = false;
  CommitQueue::Sync sync_ = CommitQueue::Sync::kYes;
  Use use_ = Use::kDelete;

  // As of the last transaction.
  std::int64_t page_bytes_ = 0;
  std::int64_t total_bytes_ = 0;
  std::int64_t unused_bytes_ = 0;
  std::int64_t used_at_failed_shrink_ = kNoFailure;
};

}  // namespace sluice::workqueue

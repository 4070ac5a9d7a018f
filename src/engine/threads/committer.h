// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes frames to disk. One thread appends and syncs them, a second one applies them to the store,
// a third flushes the store, compacts the log, and watches free space and CPU time. The
// lane gets an event after the sync and one after the store has the frame.
//
// At light load, waking a thread costs more than its work. So the lane's thread writes a small
// frame itself, and the second thread applies the frames of a short interval together.
//
// This order is the write-ahead rule (ARCHITECTURE.md, rule 1): the second thread gets a frame only
// after its sync returned.
//
// In a cluster a frame is committed when the journal has accepted it. The log gets it only then,
// and is synced for many frames at once, for which the store waits.
//
// Threading: the lane's thread calls Commit; see each method for the others.
// Failure: any failed write, sync or store error ends the process (rule 5). No later frame could be
// trusted, and a second sync that succeeds proves nothing.

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/cluster/replication.h"
#include "engine/records/frame.h"
#include "engine/space/compactor.h"
#include "engine/threads/inbox.h"
#include "env/posix/cpu_times.h"
#include "log/log.h"
#include "sluice/env/mutex.h"
#include "store/store.h"

namespace sluice::env {
class FileSystem;
}  // namespace sluice::env

namespace sluice::engine {

struct CommitterOptions {
  /// The store is flushed when the log has grown by this much since the last flush.
  std::uint64_t flush_log_bytes = 64u << 20;
  /// It is also flushed after this time, if the log has grown at all.
  Duration flush_interval = absl::Seconds(30);
  Duration seal_after_idle = absl::Milliseconds(100);
  /// Below this many free bytes the disk counts as full. The rest is reserved for deletes, outcomes
  /// and compactions of the store.
  std::uint64_t free_bytes_reserve = 128u << 20;
  CompactorOptions compactor = {};
};

/// Since the start of the process.
struct CommitterStats {
  std::uint64_t frames = 0;
  std::uint64_t frame_bytes = 0;
};

class Committer {
 public:
  /// `files` may be null: then only the log reports low space. `replication`: null on one machine.
  Committer(const CommitterOptions& options, log::Log& log, store::Store& store, Inbox& inbox,
            env::FileSystem* files, std::string log_dir, Replication* replication = nullptr);
  ~Committer();
  Committer(const Committer&) = delete;
  Committer& operator=(const Committer&) = delete;

  /// Returns at once, or after the sync if the frame is small. Requires: the previous frame is
  /// committed.
  void Commit(Frame frame);

  /// Returns when every frame committed before the call is on disk, also with
  /// log::Durability::kOs. May be called from any thread except the lane's.
  void SyncLog();

  /// From now on, frames go to the store without delay. Any thread.
  void BeginStop();
  void FlushSoon() { is_flush_wanted_ = true; }
  /// Waits until every frame is applied, then seals the log, flushes the store
  /// and ends the threads. No Commit after it.
  void Stop();

  /// Any thread.
  [[nodiscard]] SpaceUse space_use() const;
  [[nodiscard]] CommitterStats stats() const { return {frames_, frame_bytes_}; }

 private:
  struct ToApply {
    log::Position position = log::kBeginning;
    std::size_t bytes = 0;  // in the log
    std::vector<LogLocation> locations;
    Frame frame;
  };

  void RunCommits();
  void RunWithLog(absl::FunctionRef<void()> work) ABSL_EXCLUSIVE_LOCKS_REQUIRED(commit_mutex_);
  void Write(Frame frame);
  std::string Replicate(std::string_view payload, ToApply* item);
  void Seal();
  void PassToStore();
  void RunApplies();
  void RunFlushes();
  void FlushAndCompact(bool must_flush);
  void UpdateSpaceHolders();
  void WatchSpace();
  void WatchCpu();

  const CommitterOptions options_;
  log::Log& log_;
  store::Store& store_;
  Inbox& inbox_;
  env::FileSystem* const files_;
  const std::string log_dir_;
  Replication* const replication_;

  // Of the thread that has set `is_log_in_use_`.
  std::vector<ToApply> unsynced_;
  std::uint64_t unsynced_bytes_ = 0;
  std::chrono::steady_clock::time_point sync_at_;

  std::atomic<std::uint64_t> frames_ = 0;
  std::atomic<std::uint64_t> frame_bytes_ = 0;
  std::atomic<std::uint64_t> bytes_since_flush_ = 0;
  std::atomic<bool> is_flush_wanted_ = false;

  mutable env::Mutex space_mutex_;
  SpaceUse space_use_ ABSL_GUARDED_BY(space_mutex_);

  // Of the thread that flushes.
  Compactor compactor_{options_.compactor, store_, log_};
  bool is_space_low_ = false;
  std::uint64_t tight_space_checks_ = 0;  // consecutive ones
  std::optional<env::CpuTimes> cpu_times_;
  bool is_cpu_scarce_ = true;  // as the lane assumes at its start

  env::Mutex commit_mutex_;
  env::CondVar commit_changed_;
  std::optional<Frame> to_commit_ ABSL_GUARDED_BY(commit_mutex_);
  bool is_commit_stopping_ ABSL_GUARDED_BY(commit_mutex_) = false;
  bool is_seal_wanted_ ABSL_GUARDED_BY(commit_mutex_) = false;
  env::CondVar sealed_;
  bool is_log_in_use_ ABSL_GUARDED_BY(commit_mutex_) = false;
  bool is_log_awaited_ ABSL_GUARDED_BY(commit_mutex_) = false;  // by the log's thread
  // When the log is sealed unless another frame comes; the maximum if it is sealed.
  env::MonotonicTime seal_at_ ABSL_GUARDED_BY(commit_mutex_);

  env::Mutex apply_mutex_;
  env::CondVar apply_changed_;
  std::deque<ToApply> to_apply_ ABSL_GUARDED_BY(apply_mutex_);
  std::size_t to_apply_bytes_ ABSL_GUARDED_BY(apply_mutex_) = 0;
  bool is_apply_idle_ ABSL_GUARDED_BY(apply_mutex_) = false;  // the next frame must wake the thread
  std::size_t apply_bytes_min_ ABSL_GUARDED_BY(apply_mutex_);  // with less, frames may gather
  bool is_apply_stopping_ ABSL_GUARDED_BY(apply_mutex_) = false;

  env::Mutex flush_mutex_;
  env::CondVar flush_changed_;
  bool is_flush_stopping_ ABSL_GUARDED_BY(flush_mutex_) = false;

  std::thread commits_;
  std::thread applies_;
  std::thread flushes_;
};

/// Prints the reason to standard error and ends the process with exit code 1. Runs no destructors,
/// because the state in memory is ahead of what can be made durable.
[[noreturn]] void EndProcess(std::string_view what, const Status& status);

}  // namespace sluice::engine

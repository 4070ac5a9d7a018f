// SPDX-License-Identifier: Apache-2.0
#pragma once

// The engine's background work, on a thread of its own. It flushes the store, compacts the log,
// removes erased data, and tells the lane about free space and CPU time.
//
// Threading: any thread may call the methods, except Stop.
// Ownership: the log, the store and the inbox must outlive it.
// Failure: any error of the store or the log ends the process (ARCHITECTURE.md, rule 5).

#include <atomic>
#include <cstdint>
#include <optional>
#include <thread>

#include "base/disk_reserve.h"
#include "engine/space/compactor.h"
#include "engine/space/eraser.h"
#include "engine/threads/inbox.h"
#include "env/posix/cpu_times.h"
#include "log/log.h"
#include "sluice/env/mutex.h"
#include "store/store.h"

namespace sluice::engine {

struct HousekeeperOptions {
  /// The store is flushed when the log has grown by this much since the last flush.
  std::uint64_t flush_log_bytes = 64u << 20;
  /// The store is also flushed after this time, if the log has grown at all.
  Duration flush_interval = absl::Seconds(30);
  /// Below this many free bytes the disk counts as full. The remaining space is reserved for
  /// deletes, outcomes of attempts and compactions of the store.
  std::uint64_t free_bytes_reserve = kDiskReserveBytes;
  CompactorOptions compactor = {};
  /// If unset, erased data stays in the files until they are compacted for other reasons.
  std::optional<EraserOptions> eraser = std::nullopt;
};

class Housekeeper {
 public:
  Housekeeper(HousekeeperOptions options, log::Log& log, store::Store& store, Inbox& inbox);
  ~Housekeeper();
  Housekeeper(const Housekeeper&) = delete;
  Housekeeper& operator=(const Housekeeper&) = delete;

  /// Reports that the store has got more frames, which take `log_bytes` in the log.
  void OnApplied(std::uint64_t log_bytes);
  void FlushSoon() { is_flush_wanted_ = true; }
  /// Ends the thread, flushes the store, and deletes the segments that are no longer needed.
  /// Requires: the committer has stopped, so that the flush covers every frame.
  void Stop();

  [[nodiscard]] SpaceUse space_use() const;
  [[nodiscard]] ErasureProgress running_sweep() const { return eraser_.running_sweep(); }

 private:
  void Run();
  void FlushAndCompact(bool must_flush);
  void UpdateSpaceHolders();
  void WatchSpace();
  void WatchCpu();
  void StepEraser();

  const HousekeeperOptions options_;
  log::Log& log_;
  store::Store& store_;
  Inbox& inbox_;

  std::atomic<std::uint64_t> bytes_since_flush_ = 0;
  std::atomic<bool> is_flush_wanted_ = false;

  mutable env::Mutex space_mutex_;
  SpaceUse space_use_ ABSL_GUARDED_BY(space_mutex_);

  // Only the housekeeper's thread uses these fields, and Stop once that thread has ended.
  Compactor compactor_{options_.compactor, store_, log_};
  Eraser eraser_{options_.eraser.value_or(EraserOptions()), store_, log_, compactor_};
  bool is_space_low_ = false;
  std::uint64_t tight_space_checks_ = 0;  // consecutive checks that found little free space
  std::optional<env::CpuTimes> cpu_times_;
  bool is_cpu_scarce_ = true;  // matches what the lane assumes at its start

  env::Mutex stop_mutex_;
  env::CondVar stop_changed_;
  bool is_stopping_ ABSL_GUARDED_BY(stop_mutex_) = false;

  std::thread thread_;
};

}  // namespace sluice::engine

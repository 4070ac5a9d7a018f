// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides when a standby syncs its replica, flushes its store, compacts its log and removes
// erased data. The simulator uses Replica without this class. Flushes run on their own thread, so
// that the standby can keep up with the journal meanwhile.
//
// Threading: one thread at a time.
// Ownership: the store must outlive the standby.
// Failure: a failed flush ends the process. Other errors are returned, and are permanent.

#include <atomic>
#include <cstdint>
#include <string_view>

#include "engine/cluster/replica.h"
#include "engine/engine.h"
#include "engine/space/compactor.h"
#include "engine/space/eraser.h"
#include "env/thread_pool.h"
#include "sluice/env/clock.h"

namespace sluice::engine {

class Standby {
 public:
  /// `now` is a monotonic time (env::ClockReading::passed).
  Standby(const Options& options, EraserOptions eraser, Recovered recovered, store::Store& store,
          Duration now);

  Status AppendFrame(const journal::Position& position, std::string_view frame);
  /// Syncs, flushes and compacts if that is due. Call it at least every kReplicaSyncInterval.
  Status Tick(const env::Clock& clock);
  /// Stores the frames that the disk has room for, before the process ends.
  Status Sync() { return replica_.Sync(); }
  /// Brings the store up to date, for a takeover.
  StatusOr<Recovered> Finish();
  [[nodiscard]] const Replica& replica() const { return replica_; }

 private:
  struct Work {
    bool steps_eraser = false;
    bool compacts = false;
    bool must_flush = false;
  };
  Status Run(const Work& work);

  const std::uint64_t flush_log_bytes_;
  const Duration flush_interval_;
  Replica replica_;
  // Only the flusher may use these two while `is_flushing_` is set.
  Compactor compactor_;
  Eraser eraser_;
  Duration eraser_stepped_at_;
  Duration synced_at_;
  Duration flushed_at_;
  std::uint64_t bytes_since_flush_ = 0;
  std::atomic<bool> is_flushing_ = false;
  env::ThreadPool flusher_{{.name = "store-flush"}};
};

}  // namespace sluice::engine

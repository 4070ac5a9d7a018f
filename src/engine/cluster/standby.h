// SPDX-License-Identifier: Apache-2.0
#pragma once

// When the replica of a real standby is synced and flushed, and its log is compacted.
// Flushes have a thread of their own, so that the standby keeps up meanwhile.
//
// Threading: one thread at a time. Ownership: the store outlives it.
// Failure: a failed flush ends the process; other errors are returned, and final.

#include <atomic>
#include <cstdint>
#include <string_view>

#include "engine/cluster/replica.h"
#include "engine/engine.h"
#include "engine/space/compactor.h"
#include "env/thread_pool.h"
#include "sluice/env/clock.h"

namespace sluice::engine {

class Standby {
 public:
  /// Times are env::ClockReading::passed.
  Standby(const Options& options, Recovered recovered, store::Store& store, Duration now);

  Status Keep(const journal::Position& position, std::string_view frame);
  /// Does what is due. Call it at least every kReplicaSyncInterval.
  Status Tick(const env::Clock& clock);
  /// Brings the store up to date.
  StatusOr<Recovered> Finish();

 private:
  const std::uint64_t flush_log_bytes_;
  const Duration flush_interval_;
  Replica replica_;
  Compactor compactor_;  // belongs to the flusher while `is_flushing_`
  Duration synced_at_;
  Duration flushed_at_;
  std::uint64_t bytes_since_flush_ = 0;
  std::atomic<bool> is_flushing_ = false;
  env::ThreadPool flusher_{{.name = "store-flush"}};
};

}  // namespace sluice::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Measures the real time of an activity that recurs, such as the commits of frames, and lets other
// threads see a run of the activity that has not ended yet.
//
// Threading: any thread may call the methods. Runs must not overlap.

#include <chrono>
#include <cstdint>

#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::engine {

class Stopwatch {
 public:
  static constexpr std::uint64_t kNoRun = 0;

  /// Begins a run, and returns the current time.
  env::MonotonicTime Start() {
    const env::MutexLock lock(mutex_);
    current_run_ = ++run_count_;
    return started_at_ = std::chrono::steady_clock::now();
  }
  /// Requires: a run is in progress.
  void Stop() {
    const env::MutexLock lock(mutex_);
    current_run_ = kNoRun;
    total_ += std::chrono::steady_clock::now() - started_at_;
  }

  /// Returns a number that identifies the run in progress, or kNoRun.
  [[nodiscard]] std::uint64_t current_run() const {
    const env::MutexLock lock(mutex_);
    return current_run_;
  }
  /// Returns the time of all runs, including the run in progress. It never decreases, because the
  /// clock is read under the lock.
  [[nodiscard]] Duration total() const {
    const env::MutexLock lock(mutex_);
    if (current_run_ == kNoRun) return absl::FromChrono(total_);
    return absl::FromChrono(total_ + (std::chrono::steady_clock::now() - started_at_));
  }

 private:
  mutable env::Mutex mutex_;
  std::uint64_t run_count_ ABSL_GUARDED_BY(mutex_) = 0;
  std::uint64_t current_run_ ABSL_GUARDED_BY(mutex_) = kNoRun;
  env::MonotonicTime started_at_ ABSL_GUARDED_BY(mutex_);
  std::chrono::nanoseconds total_ ABSL_GUARDED_BY(mutex_) = {};
};

}  // namespace sluice::engine

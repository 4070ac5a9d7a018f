// SPDX-License-Identifier: Apache-2.0
#pragma once

// Blocks the calling thread, for a time or until a stop is requested.

#include <chrono>
#include <stop_token>
#include <thread>

#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::env {

inline void SleepFor(Duration span) {
  std::this_thread::sleep_for(absl::ToChronoNanoseconds(span));
}

/// For rare waits, such as those of a shutdown, whose condition has no signal. Tests `is_done`
/// every few milliseconds, for up to `span`. Returns its last result.
template <typename Predicate>
bool PollUntil(Duration span, Predicate is_done) {
  const MonotonicTime deadline = After(std::chrono::steady_clock::now(), span);
  while (!is_done()) {
    if (std::chrono::steady_clock::now() >= deadline) return false;
    env::SleepFor(absl::Milliseconds(5));
  }
  return true;
}

/// Locks `mutex` and waits until `is_done` holds, a stop is requested, or `span` has passed.
/// Returns the last result of `is_done`. The thread that requests the stop must not hold the mutex.
template <typename Predicate>
bool WaitOrStop(Mutex& mutex, CondVar& changed, const std::stop_token& stop, Duration span,
                Predicate is_done) ABSL_NO_THREAD_SAFETY_ANALYSIS {
  const std::stop_callback wake(stop, [&] {
    const MutexLock lock(mutex);
    changed.NotifyAll();
  });
  const MonotonicTime deadline = After(std::chrono::steady_clock::now(), span);
  const MutexLock lock(mutex);
  while (!is_done() && !stop.stop_requested()) {
    if (!changed.WaitUntil(mutex, deadline)) break;
  }
  return is_done();
}

/// Returns early, with false, if a stop is requested.
inline bool SleepFor(Duration span, const std::stop_token& stop) {
  Mutex mutex;
  CondVar stopped;
  WaitOrStop(mutex, stopped, stop, span, [] { return false; });
  return !stop.stop_requested();
}

}  // namespace sluice::env

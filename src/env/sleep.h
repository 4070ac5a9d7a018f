// SPDX-License-Identifier: Apache-2.0
#pragma once

// Blocks the calling thread, for waits without an event to wait for.

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <stop_token>
#include <thread>

#include "sluice/env/monotonic_clock.h"
#include "sluice/time.h"

namespace sluice::env {

inline void SleepFor(Duration span) {
  std::this_thread::sleep_for(absl::ToChronoNanoseconds(span));
}

/// Returns early, with false, if a stop is requested.
inline bool SleepFor(Duration span, const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_until(
      lock, stop, After(std::chrono::steady_clock::now(), span), [] { return false; });
  return !stop.stop_requested();
}

}  // namespace sluice::env

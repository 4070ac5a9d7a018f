// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface of a clock that never goes back, for waits, backoffs and RPC deadlines. The clock
// starts at an arbitrary point, so do not store its times. For the wall clock, see
// sluice/env/clock.h.
//
// Threading: implementations may be used from any thread.

#include <chrono>

#include "sluice/time.h"

namespace sluice::env {

using MonotonicTime = std::chrono::steady_clock::time_point;

/// Returns `now` plus `span`. If the sum would overflow, as it does for an infinite wait, returns
/// MonotonicTime::max().
[[nodiscard]] inline MonotonicTime After(MonotonicTime now, Duration span) {
  const auto wait = absl::ToChronoNanoseconds(span);
  return wait > MonotonicTime::max() - now ? MonotonicTime::max() : now + wait;
}

/// The monotonic clock of a process.
class MonotonicClock {
 public:
  virtual ~MonotonicClock() = default;
  [[nodiscard]] virtual MonotonicTime Now() const = 0;
};

}  // namespace sluice::env

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface through which Sluice reads the wall clock, so that tests and simulations can set
// the time. SystemClock in sluice/env/system.h implements it with the clock of the operating
// system.
//
// Threading: implementations may be used from any thread.

#include "sluice/time.h"

namespace sluice::env {

/// The wall time and the elapsed time, read together.
struct ClockReading {
  /// Makes a reading for a clock that is never adjusted, so that its wall time also measures the
  /// elapsed time.
  // NOLINTNEXTLINE(google-explicit-constructor): a plain time is the reading of such a clock
  ClockReading(Time now) : wall(now), passed(now - absl::UnixEpoch()) {}
  ClockReading(Time now, Duration since_start) : wall(now), passed(since_start) {}

  Time wall;
  /// The time since an arbitrary moment that stays the same while this process runs. It is
  /// monotonic: adjusting the wall clock does not change it.
  Duration passed;
};

/// The wall clock. The server and the sinks take their timestamps and deadlines from it.
class Clock {
 public:
  virtual ~Clock() = default;

  /// Returns the current time in whole microseconds. The time may step backwards when the clock is
  /// adjusted. If you need a monotonic time, use Read().passed or a MonotonicClock.
  [[nodiscard]] virtual Time Now() const = 0;

  /// Returns Now() together with the elapsed time, for callers that must detect clock adjustments.
  [[nodiscard]] virtual ClockReading Read() const { return Now(); }

  /// Returns how long a thread may sleep, in real time, if it has to act at `deadline`. A system
  /// clock returns the difference between `deadline` and Now(). A virtual clock, which tests
  /// advance by hand, returns a long duration, because it wakes the sleeping threads itself when it
  /// advances.
  [[nodiscard]] virtual Duration RealTimeUntil(Time deadline) const = 0;
};

}  // namespace sluice::env

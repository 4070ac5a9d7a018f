// SPDX-License-Identifier: Apache-2.0
#pragma once

// The clocks and the random source of the operating system.

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "sluice/env/clock.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/random.h"

namespace sluice::env {

/// The wall clock. Threading: any thread.
class SystemClock : public Clock {
 public:
  [[nodiscard]] Time Now() const override;
  /// The elapsed time includes the time that the machine was suspended.
  [[nodiscard]] ClockReading Read() const override;
  /// Zero after the deadline.
  [[nodiscard]] Duration RealTimeUntil(Time deadline) const override;
};

/// The monotonic clock. Threading: any thread.
class SteadyClock : public MonotonicClock {
 public:
  [[nodiscard]] MonotonicTime Now() const override { return std::chrono::steady_clock::now(); }
};

/// Random numbers from the kernel (getrandom), read in blocks. The process aborts if the kernel
/// returns none, since weaker names could collide. Threading: one thread at a time for each object.
class SystemRandom : public Random {
 public:
  [[nodiscard]] std::uint64_t Bits() override;

 private:
  static constexpr std::size_t kWords = 32;
  std::array<std::uint64_t, kWords> block_{};
  std::size_t used_ = kWords;
};

}  // namespace sluice::env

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

/// The wall clock of the operating system.
/// Threading: any thread may use it.
class SystemClock : public Clock {
 public:
  [[nodiscard]] Time Now() const override;
  /// The elapsed time in the reading includes any time during which the machine was suspended.
  [[nodiscard]] ClockReading Read() const override;
  /// Returns zero if the deadline has passed.
  [[nodiscard]] Duration RealTimeUntil(Time deadline) const override;
};

/// The monotonic clock of the operating system.
/// Threading: any thread may use it.
class SteadyClock : public MonotonicClock {
 public:
  [[nodiscard]] MonotonicTime Now() const override { return std::chrono::steady_clock::now(); }
};

/// A source of random numbers that reads them from the kernel (getrandom) in blocks.
/// Threading: only one thread at a time may use an object.
/// Failure: the process aborts if the kernel provides no random bytes, because names that are
/// generated from a weaker source could collide.
class SystemRandom : public Random {
 public:
  [[nodiscard]] std::uint64_t Bits() override;

 private:
  static constexpr std::size_t kWords = 32;
  std::array<std::uint64_t, kWords> block_{};
  std::size_t used_ = kWords;
};

}  // namespace sluice::env

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface through which Sluice gets random numbers, so that tests and simulations can repeat
// a run. SystemRandom in sluice/env/system.h implements it with the operating system's generator.
//
// Threading: only one thread at a time may use an object.

#include <cstdint>

namespace sluice::env {

/// A source of random numbers, for backoff jitter and for generated names.
class Random {
 public:
  virtual ~Random() = default;

  /// Returns 64 independent, uniformly distributed bits. The bits of SystemRandom are
  /// cryptographically secure.
  [[nodiscard]] virtual std::uint64_t Bits() = 0;

  /// Returns a number that is uniformly distributed in [0, 1).
  [[nodiscard]] double Unit() {
    constexpr double kTwoToMinus53 = 1.0 / 9007199254740992.0;
    return static_cast<double>(Bits() >> 11) * kTwoToMinus53;
  }
};

}  // namespace sluice::env

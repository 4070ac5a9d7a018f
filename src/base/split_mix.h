// SPDX-License-Identifier: Apache-2.0
#pragma once

// Pseudorandom numbers that depend only on their input, for decisions that must be reproducible:
// which calls a fault hits, and which attempts are logged. Pure functions; any thread.

#include <cstdint>

namespace sluice {

/// The output function of SplitMix64.
[[nodiscard]] constexpr std::uint64_t SplitMix(std::uint64_t x) {
  x += 0x9E3779B97F4A7C15u;
  x = (x ^ (x >> 30)) * 0xBF58476D1CE4E5B9u;
  x = (x ^ (x >> 27)) * 0x94D049BB133111EBu;
  return x ^ (x >> 31);
}

/// In [0, 1), from the upper 53 bits.
[[nodiscard]] constexpr double ToUnitInterval(std::uint64_t x) {
  return static_cast<double>(x >> 11) * 0x1.0p-53;
}

}  // namespace sluice

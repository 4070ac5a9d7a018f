// SPDX-License-Identifier: Apache-2.0
#pragma once

// HostServices in which the system's clocks and random source replace those that are null.
//
// Threading: see HostServices. Each writer and committer has its own object, because SystemRandom
// is not thread-safe. The clocks are never destroyed: gauges outlive their writer.

#include "sluice/env/system.h"
#include "sluice/sink/host.h"

namespace sluice::sink {

[[nodiscard]] inline const env::Clock& DefaultWallClock() {
  static const auto* const kClock = new env::SystemClock();
  return *kClock;
}

[[nodiscard]] inline const env::MonotonicClock& DefaultMonotonicClock() {
  static const auto* const kClock = new env::SteadyClock();
  return *kClock;
}

class HostWithDefaults : public HostServices {
 public:
  explicit HostWithDefaults(const HostServices& host) : HostServices(host) {
    if (wall_clock == nullptr) wall_clock = &DefaultWallClock();
    if (monotonic_clock == nullptr) monotonic_clock = &DefaultMonotonicClock();
    if (random == nullptr) random = &system_random_;
  }
  HostWithDefaults(const HostWithDefaults&) = delete;
  HostWithDefaults& operator=(const HostWithDefaults&) = delete;

 private:
  env::SystemRandom system_random_;
};

}  // namespace sluice::sink

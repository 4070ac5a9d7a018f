// SPDX-License-Identifier: Apache-2.0
#include "sluice/env/system.h"

#include <time.h>

#include <algorithm>

#include "absl/time/clock.h"
#include "sluice/status.h"

namespace sluice::env {

Time SystemClock::Now() const { return FloorToMicros(absl::Now()); }

ClockReading SystemClock::Read() const {
  timespec passed{};
  SLUICE_CHECK(::clock_gettime(CLOCK_BOOTTIME, &passed) == 0, "the system has such a clock");
  return {Now(), FloorToMicros(absl::DurationFromTimespec(passed))};
}

Duration SystemClock::RealTimeUntil(Time deadline) const {
  return std::max(deadline - absl::Now(), absl::ZeroDuration());
}

}  // namespace sluice::env

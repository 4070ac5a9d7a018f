// SPDX-License-Identifier: Apache-2.0
#pragma once

// Protects data from a clock that has just jumped ahead, and may be wrong. The time that the jump
// added is "in doubt" until the clock has kept its new time for a while. Tasks, task names,
// messages, subscriptions and snapshots cannot be brought back, so they do not expire because of
// time that is in doubt. Everything else that depends on time uses `now` as it is.

#include "sluice/time.h"

namespace sluice::core {

struct ClockDoubt {
  /// The amount of time that is in doubt, or zero if the clock is trusted.
  Duration span;
  /// The time right after the latest jump.
  Time since = absl::InfinitePast();

  /// Returns `now` without the time that is in doubt. Irreversible expiry is decided by this time.
  [[nodiscard]] Time Sure(Time now) const { return now - span; }
  /// Returns the current time for measuring how long ago `from` was. If `from` is before the latest
  /// jump, this is Sure(now), so that the jump does not count. Otherwise it is `now`.
  [[nodiscard]] Time SureSince(Time from, Time now) const { return from < since ? Sure(now) : now; }
};

}  // namespace sluice::core

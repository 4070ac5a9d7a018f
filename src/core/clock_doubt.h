// SPDX-License-Identifier: Apache-2.0
#pragma once

// A clock that has just jumped ahead may be wrong. Until it has held, the time it added is in
// doubt, and nothing that cannot be brought back - tasks, names, messages, subscriptions,
// snapshots - ends by it. Whatever else depends on time goes by `now`.

#include "sluice/time.h"

namespace sluice::core {

struct ClockDoubt {
  Duration span;                      // how much of the time now is in doubt; zero: none
  Time since = absl::InfinitePast();  // when the last of it came in

  /// The time by which resources may expire irreversibly.
  [[nodiscard]] Time Sure(Time now) const { return now - span; }
  /// The same for what is measured from `from`: since the jump time has passed without doubt.
  [[nodiscard]] Time SureSince(Time from, Time now) const { return from < since ? Sure(now) : now; }
};

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// When export and import retry a call. They retry after the same errors as `sluice sink`.
//
// Threading: one thread at a time for each object.

#include <optional>

#include "env/backoff.h"
#include "env/sleep.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::cli {

/// For the first call to an API. The address may be wrong, and the user should learn that quickly.
inline constexpr Duration kFirstCallPatience = absl::Milliseconds(500);
/// For later calls. It outlasts a restart, a failover, and Google's quotas for one minute.
inline constexpr Duration kOutagePatience = absl::Minutes(2);

/// The retries of one call. They end when `patience` has passed since its first failure.
class CallRetries {
 public:
  explicit CallRetries(Duration patience) : patience_(patience) {}

  /// Returns the delay before the next attempt, or nothing if `outcome` is final. If the wait may
  /// be long, it also tells the user.
  [[nodiscard]] std::optional<Duration> DelayAfter(const Status& outcome);

 private:
  Duration patience_;
  env::Backoff backoff_;
  std::optional<env::MonotonicTime> deadline_;
};

/// Repeats `call`, which blocks and returns a StatusOr, until its outcome is final.
template <typename Call>
auto CallWithRetries(Duration patience, const Call& call) {
  CallRetries retries(patience);
  for (;;) {
    auto result = call();
    const std::optional<Duration> delay = retries.DelayAfter(result.status());
    if (!delay) return result;
    env::SleepFor(*delay);
  }
}

}  // namespace sluice::cli

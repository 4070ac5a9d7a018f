// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the parts of one queue share: its store, options and metrics, random numbers and pauses.
//
// Threading: any thread. Ownership: outlived by the store, the metrics and the random source.

#include <functional>
#include <mutex>
#include <string>

#include "sluice/env/clock.h"
#include "sluice/env/random.h"
#include "sluice/workqueue/metrics.h"
#include "sluice/workqueue/object_store.h"
#include "sluice/workqueue/options.h"

namespace sluice::workqueue {

struct Context {
  ObjectStore& store;
  const env::Clock& clock;  // for elapsed time; the store has the time of leases and delays
  const QueueOptions options;
  Metrics& metrics;
  const std::function<void(Duration)> pause;  // blocks the calling thread

  [[nodiscard]] Duration Elapsed() const { return clock.Read().passed; }
  /// Uniformly distributed in [0, 1).
  double Random() {
    const std::lock_guard lock(random_mutex);
    return random.Unit();
  }
  /// Text that no other claim has.
  std::string NewClaimId() {
    const std::lock_guard lock(random_mutex);
    return fmt::format("{:016x}{:016x}", random.Bits(), random.Bits());
  }
  /// Waits before a call is repeated: not at all before the first repetition, longer each time, and
  /// at random, so that callers that were in each other's way do not meet again.
  void PauseAfterConflict(int repetitions) {
    if (repetitions > 0) pause(store.ConflictPause() * repetitions * (1 + Random()));
  }

  env::Random& random;
  std::mutex random_mutex = {};  // guards random
};

/// How often an operation is repeated when others are in its way.
inline constexpr int kTriesMax = 10;

/// Whether nothing happened and the call should be repeated.
[[nodiscard]] inline bool IsBusy(const Status& status) {
  return (absl::IsResourceExhausted(status) && !IsStoreFull(status)) || absl::IsAborted(status);
}
/// The result of an operation that was repeated kTriesMax times, the last time because of `last`.
[[nodiscard]] inline Status GiveUp(const std::string& name, const Status& last) {
  if (absl::IsResourceExhausted(last)) return last;
  return Aborted("{}: other calls were in the way {} times", name, kTriesMax);
}
/// Whether the object is another one by now, or none. No other error means that.
[[nodiscard]] inline bool IsLost(const Status& status) {
  return absl::IsNotFound(status) || absl::IsFailedPrecondition(status);
}
/// Whether the operation may have happened.
[[nodiscard]] inline bool IsAmbiguous(const Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
}

}  // namespace sluice::workqueue

// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the parts of one queue share: its store, options and metrics, random source and sleep.
//
// Threading: any thread. Ownership: outlived by the store, the metrics and the random source.

#include <functional>
#include <string>

#include "env/backoff.h"
#include "sluice/env/clock.h"
#include "sluice/workqueue/metrics.h"
#include "sluice/workqueue/object_store.h"
#include "sluice/workqueue/options.h"
#include "system_defaults.h"

namespace sluice::workqueue {

struct Context {
  ObjectStore& store;
  const env::Clock& clock;  // for elapsed time; the store has the time of leases and delays
  const QueueOptions options;
  Metrics& metrics;
  const std::function<void(Duration)> wait;  // blocks the calling thread
  LockedRandom random;

  [[nodiscard]] Duration Elapsed() const { return clock.Read().passed; }
  /// Unique to one claim.
  std::string NewClaimId() { return fmt::format("{:016x}{:016x}", random.Bits(), random.Bits()); }
  /// Linear backoff with jitter, so that conflicting callers do not collide again. The first retry
  /// is immediate.
  void BackOffAfterConflict(int retries) {
    if (retries > 0) wait(env::Jitter{1, 2}.Apply(store.ConflictPause() * retries, random));
  }
};

/// The limit of attempts of an operation that conflicts with others.
inline constexpr int kConflictAttemptsMax = 10;

/// For code that handles both Status and StatusOr.
[[nodiscard]] inline const Status& StatusIn(const Status& status) { return status; }
template <typename T>
[[nodiscard]] const Status& StatusIn(const StatusOr<T>& result) {
  return result.status();
}

/// Whether nothing happened and the call should be retried.
[[nodiscard]] inline bool IsBusy(const Status& status) {
  return (absl::IsResourceExhausted(status) && !IsStoreFull(status)) || absl::IsAborted(status);
}
/// The result of an operation whose last attempt failed with `last`.
[[nodiscard]] inline Status RetriesExhausted(const std::string& name, const Status& last) {
  if (absl::IsResourceExhausted(last)) return last;
  return Aborted("{}: conflicted with other calls in all {} attempts", name, kConflictAttemptsMax);
}
/// Whether the object has been replaced or deleted. No other error means that.
[[nodiscard]] inline bool IsLost(const Status& status) {
  return absl::IsNotFound(status) || absl::IsFailedPrecondition(status);
}
/// Whether the operation may have happened.
[[nodiscard]] inline bool IsAmbiguous(const Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
}

}  // namespace sluice::workqueue

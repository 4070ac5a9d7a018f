// SPDX-License-Identifier: Apache-2.0
#pragma once

// Pauses a consumer or a work queue during an outage, so that the outage does not use up the
// attempts of the whole backlog.
//
// A pause begins when several different messages or keys have failed and none has succeeded in
// between. One probe at a time is then let through, at growing intervals, until one succeeds.
// An item that has failed before does not count, so a few that always fail cause no pause.
//
// Threading: any thread. Times are arguments.

#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::env {

struct CircuitBreakerOptions {
  /// After a pause of this length, work continues normally and there is no new pause until
  /// something has succeeded.
  Duration pause_max = absl::InfiniteDuration();
  /// Receives a line when a pause begins and when it ends. It must not call the breaker.
  std::function<void(std::string_view)> log = {};
};

class CircuitBreaker {
 public:
  /// The number of different items that must fail in a row.
  static constexpr int kFailuresToPause = 8;
  /// How soon a caller that was refused should ask again.
  static constexpr Duration kPollInterval = absl::Milliseconds(250);

  explicit CircuitBreaker(CircuitBreakerOptions options = {}) : options_(std::move(options)) {}

  /// Whether the work on the item `id` may begin now.
  [[nodiscard]] bool MayStart(std::string_view id, MonotonicTime now);
  void OnSuccess();
  /// Returns how long the pause has lasted. Delaying the retry by that time spreads the probes of
  /// a long outage over many items.
  Duration OnFailure(std::string_view id, std::string_view reason, MonotonicTime now);
  /// Begins a pause for a failure that cannot be an item's fault. Returns false once `pause_max`
  /// has passed.
  bool Pause(std::string_view reason, MonotonicTime now);

  /// Whether an item is waiting for MayStart.
  [[nodiscard]] bool IsHoldingWork(MonotonicTime now) const;

 private:
  void BeginPause(std::string_view reason, MonotonicTime now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsPaused(MonotonicTime now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Log(std::string_view line) const;

  const CircuitBreakerOptions options_;
  mutable Mutex mutex_;
  std::set<std::string, std::less<>> failed_ ABSL_GUARDED_BY(mutex_);
  int new_failures_ ABSL_GUARDED_BY(mutex_) = 0;  // since the last success
  std::optional<MonotonicTime> paused_at_ ABSL_GUARDED_BY(mutex_);
  bool has_given_up_ ABSL_GUARDED_BY(mutex_) = false;
  int probes_ ABSL_GUARDED_BY(mutex_) = 0;
  MonotonicTime probe_at_ ABSL_GUARDED_BY(mutex_);
  MonotonicTime holds_until_ ABSL_GUARDED_BY(mutex_) = MonotonicTime::min();
};

}  // namespace sluice::env

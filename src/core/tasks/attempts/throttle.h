// SPDX-License-Identifier: Apache-2.0
#pragma once

// Lowers the dispatch rate of a queue or key whose target is overloaded or fails most attempts.
//
// The rate is halved when more than 20% of the recent attempts got an overload response, when more
// than half of a sample of 100 attempts failed, or when an overload response has a Retry-After. A
// Retry-After also pauses sending. The rate is halved at most once per kHalvingInterval, because
// many attempts may be in flight when a target becomes overloaded.
//
// A success raises the rate by 5% of the configured rate. This also happens at most once per
// kHalvingInterval. Otherwise, a target that handles only some of its requests would get the full
// rate back at once. The throttle never changes the stored rate, and a restart resets it.
//
// A sample counts only if all its attempts end within a minute. A few tasks that always fail are
// too few to fill a sample, so they do not slow the queue down. If the target is down, the queue
// slows to about one attempt per second.
//
// Threading: one thread. Failure: none.

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/tasks/types.h"
#include "sluice/time.h"

namespace sluice::core {

/// The longest Retry-After that we honor. A longer value is reduced to this.
inline constexpr Duration kRetryAfterMax = absl::Hours(1);
/// The lowest rate of a throttled queue, unless its configured rate is lower.
inline constexpr double kThrottledRateMin = 0.1;
inline constexpr Duration kHalvingInterval = absl::Seconds(1);
/// The number of attempts in a sample. They must all end within kSampleSpan.
inline constexpr std::int32_t kSampleAttempts = 100;
inline constexpr Duration kSampleSpan = absl::Minutes(1);

/// Whether the target reports overload: 429 or 503 from an HTTP target, 503 from App Engine.
[[nodiscard]] bool IsOverloaded(const AttemptOutcome& outcome, bool is_app_engine);

/// Returns the Retry-After of an overload response, capped at kRetryAfterMax. Returns zero if the
/// outcome is not an overload response or has no such header.
[[nodiscard]] Duration RetryAfterOf(const AttemptOutcome& outcome, bool is_app_engine);

class Throttle {
 public:
  Throttle() = default;
  /// Restores a throttle from its saved rate and pause. The counts of recent attempts start
  /// at zero.
  Throttle(double rate_share, Time paused_until)
      : share_(rate_share), paused_until_(paused_until) {}

  /// Returns the throttled rate in dispatches per second. It is above zero and at
  /// most `configured`.
  [[nodiscard]] double RateFor(double configured) const {
    return std::max(configured * share_, std::min(configured, kThrottledRateMin));
  }
  [[nodiscard]] bool is_slow() const { return share_ < 1; }
  [[nodiscard]] double rate_share() const { return share_; }
  [[nodiscard]] bool IsActive(Time now) const { return is_slow() || paused_until_ > now; }
  /// No attempt starts before this time, which may be in the past.
  [[nodiscard]] Time paused_until() const { return paused_until_; }

  /// Counts an attempt, whatever its outcome. Returns true if this attempt got an overload response
  /// and more than 20% of the recent attempts did.
  bool CountAndDetectOverload(bool is_overloaded, Time now);
  /// Adds an attempt to the current sample. Pass only attempts that have not already lowered the
  /// rate. Returns true if the attempt completes the sample and most attempts in the sample failed.
  bool SampleAndDetectFailure(bool is_success, Time now);
  void Overloaded(double configured, Duration retry_after, Time now);
  /// Raises the rate after a success, and returns true. Returns false instead if the rate has
  /// changed within the last kHalvingInterval. If `is_full` is false, the step is limited to
  /// doubling the rate, so that the many keys of one host do not all speed up at once. In either
  /// case, a success restores the full rate once the rate has been rising for 45 seconds.
  bool Succeeded(Time now, bool is_full = true);

 private:
  double share_ = 1;  // the fraction of the configured rate that is allowed
  Time halved_at_ = absl::InfinitePast();
  /// The time of the first increase since the last halving.
  Time recovered_at_ = absl::InfiniteFuture();
  Time raised_at_ = absl::InfinitePast();
  Time paused_until_ = absl::InfinitePast();
  Time sample_began_ = absl::InfinitePast();
  std::int32_t sampled_ = 0;
  std::int32_t sampled_failures_ = 0;
  // The numbers of recent attempts and overload responses. Both are halved from time to time, so
  // that older attempts count for less.
  double attempts_ = 0;
  double overloads_ = 0;
  Time decayed_at_ = absl::InfinitePast();
  Time counted_at_ = absl::InfinitePast();
};

}  // namespace sluice::core

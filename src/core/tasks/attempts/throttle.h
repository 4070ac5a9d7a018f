// SPDX-License-Identifier: Apache-2.0
#pragma once

// Lowers the dispatch rate of a queue or key whose target is overloaded or fails most attempts.
//
// The rate is halved when more than a fifth of the recent attempts got an overload response, or
// when more than half of a sample of attempts failed. It is halved at most once in
// kHalvingInterval, since many attempts may be in flight when a target becomes overloaded. A
// success adds a twentieth of the configured rate, also at most once in kHalvingInterval: otherwise
// a target that handles a part of its requests would get the full rate back at once. A Retry-After
// always pauses the queue and halves its rate. The stored rate never changes, and a restart resets
// the throttle.
//
// A sample is many attempts in a short time. So a few tasks that always fail do not slow the queue
// down, and a queue whose target is down sends about one attempt a second.
//
// Threading: one thread. Failure: none.

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/tasks/types.h"
#include "sluice/time.h"

namespace sluice::core {

/// A longer Retry-After is cut to this.
inline constexpr Duration kRetryAfterMax = absl::Hours(1);
/// The lowest rate of a throttled queue, unless its configured rate is lower.
inline constexpr double kThrottledRateMin = 0.1;
inline constexpr Duration kHalvingInterval = absl::Seconds(1);
/// The attempts of a sample, which must end within kSampleSpan.
inline constexpr std::int32_t kSampleAttempts = 100;
inline constexpr Duration kSampleSpan = absl::Minutes(1);

/// Whether the target reports overload: 429 or 503 from an HTTP target, 503 from App Engine.
[[nodiscard]] bool IsOverloaded(const AttemptOutcome& outcome, bool is_app_engine);

/// The Retry-After of an overload response; zero: none.
[[nodiscard]] Duration RetryAfterOf(const AttemptOutcome& outcome, bool is_app_engine);

class Throttle {
 public:
  Throttle() = default;
  /// Continues a throttle without its samples.
  Throttle(double rate_share, Time paused_until)
      : share_(rate_share), paused_until_(paused_until) {}

  /// In dispatches a second; above zero and at most `configured`.
  [[nodiscard]] double RateFor(double configured) const {
    return std::max(configured * share_, std::min(configured, kThrottledRateMin));
  }
  [[nodiscard]] bool is_slow() const { return share_ < 1; }
  [[nodiscard]] double rate_share() const { return share_; }
  [[nodiscard]] bool IsActive(Time now) const { return is_slow() || paused_until_ > now; }
  /// No attempt starts before this time, which may be in the past.
  [[nodiscard]] Time paused_until() const { return paused_until_; }

  /// Counts any attempt. True if it got an overload response, and these are frequent.
  bool ConfirmsOverload(bool is_overloaded, Time now);
  /// Counts an attempt that did not lower the rate. True if it completes a sample in which most
  /// attempts failed.
  bool CompletesBadSample(bool is_success, Time now);
  void Overloaded(double configured, Duration retry_after, Time now);
  /// Returns whether it has raised the rate. Unless `is_full`, it at most doubles the rate.
  bool Succeeded(Time now, bool is_full = true);
  /// Ends the pause of a Retry-After. True if there was one.
  bool Release(Time now) { return std::exchange(paused_until_, absl::InfinitePast()) > now; }

 private:
  double share_ = 1;  // of the configured rate
  Time halved_at_ = absl::InfinitePast();
  Time recovered_at_ = absl::InfiniteFuture();  // the first increase since the last halving
  Time raised_at_ = absl::InfinitePast();
  Time paused_until_ = absl::InfinitePast();
  Time sample_began_ = absl::InfinitePast();
  std::int32_t sampled_ = 0;
  std::int32_t sampled_failures_ = 0;
  // The recent attempts: earlier ones count for less and less.
  double attempts_ = 0;
  double overloads_ = 0;
  Time decayed_at_ = absl::InfinitePast();
  Time counted_at_ = absl::InfinitePast();
};

}  // namespace sluice::core

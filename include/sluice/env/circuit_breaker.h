// SPDX-License-Identifier: Apache-2.0
#pragma once

// Pauses a consumer or a work queue during an outage, so that the outage does not use up the
// attempts of the whole backlog. To use it, create a CircuitBreaker and assign it to
// `circuit_breaker` in the settings of the consumer or of the work queue's dispatcher. The library
// then calls its methods. Below, an "item" is a consumer's message or a work queue's key.
//
// A pause begins when kFailuresToPause different items have failed with no success in between, and
// it ends with the first success. Repeated failures of one item count only once, so a few items
// that always fail cause no pause. After a success has ended a pause, each item's next failure
// counts again.
//
// A pause holds back only retries, because what looks like an outage may just be a long run of bad
// items. Items that have not been tried yet still start at a limited rate, which costs each of them
// at most one attempt. If there are no untried items, the breaker lets single retries through at
// growing intervals. Such a retry is called a probe, because it tests whether the outage is over.
//
// Threading: any thread may call the methods. The breaker reads no clock; callers pass the time.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::env {

struct CircuitBreakerOptions {
  /// The maximum length of a pause. If a pause lasts this long, work continues normally, and no new
  /// pause begins until an attempt has succeeded.
  Duration pause_max = absl::InfiniteDuration();
  /// An optional function that receives a log line when a pause begins and when it ends. The
  /// function must not call the breaker.
  std::function<void(std::string_view)> log = {};
  /// Text to append to the log line that announces a pause, for example to say how to turn pausing
  /// off.
  std::string advice = {};
};

class CircuitBreaker {
 public:
  /// The number of different items that must fail in a row for a pause to begin.
  static constexpr int kFailuresToPause = 8;
  /// The longest time that a caller should wait before it asks again whether an attempt may start.
  static constexpr Duration kPollInterval = absl::Milliseconds(250);
  /// The number of untried items that may start per second during a pause.
  static constexpr int kUntriedPerSecond = 25;
  /// For this long after a pause begins, no probe uses up an item's last attempt. This protection
  /// applies only to items that are allowed five or more attempts.
  static constexpr Duration kLastAttemptReserve = absl::Minutes(10);

  /// Once a pause has lasted this long, a consumer may set aside an item on its second-to-last
  /// attempt, and fetch the items behind it (see MaySkip). The value leaves time to reach an
  /// untried item within a minute.
  static constexpr Duration kSkipDelay = absl::Seconds(40);

  /// The attempt that an item is about to make.
  struct Attempt {
    std::string_view id = {};
    /// The number of this attempt, counted from 1, or 0 if it is unknown. With 0, the item counts
    /// as untried unless it has failed in this process.
    std::int64_t number = 0;
    /// The number of attempts that the item is allowed, or 0 if there is no limit.
    std::int64_t number_max = 0;

    [[nodiscard]] bool is_last() const { return number_max > 0 && number >= number_max; }
  };
  /// How an attempt may start during a pause.
  enum class Admission : std::uint8_t {
    /// The item has not been tried yet. Such items start at the rate kUntriedPerSecond.
    kUntried,
    /// The attempt may start only as a probe, because it is a retry or the item's only attempt.
    kProbe,
    /// The attempt may not start yet, because it is the item's last, and last attempts are saved
    /// during the first minutes of a pause (see kLastAttemptReserve).
    kReserved,
  };

  explicit CircuitBreaker(CircuitBreakerOptions options = {}) : options_(std::move(options)) {}

  [[nodiscard]] bool IsPaused(MonotonicTime now);
  [[nodiscard]] Admission Classify(const Attempt& attempt, MonotonicTime now) const;
  /// Returns whether a consumer may set this retry aside and go on fetching the items behind it.
  /// This matters for a service that counts every delivery as an attempt: a retry that was set
  /// aside loses its attempt if the process stops, so restarts during an outage could use up the
  /// attempts of the whole backlog.
  ///
  /// Skipping is normally allowed. The exception is during a pause, if no attempt has succeeded
  /// since the breaker was created. An item's second-to-last attempt may then be skipped only once
  /// the pause has lasted for kSkipDelay, and its last attempt once the pause has lasted for
  /// kLastAttemptReserve.
  [[nodiscard]] bool MaySkip(const Attempt& attempt, MonotonicTime now) const;
  /// Returns how long pauses have held back the item `id`. This is the length of the current pause
  /// plus the time spent in earlier pauses since the item first failed.
  [[nodiscard]] Duration TimeInPauses(std::string_view id, MonotonicTime now) const;
  /// Returns zero if the attempt may start now, and counts it as started. Otherwise returns the
  /// time after which to ask again, at most kPollInterval.
  [[nodiscard]] Duration Admit(Admission admission, MonotonicTime now);
  /// Call this if Admit allowed an attempt but the attempt did not start. Another attempt may then
  /// take its place.
  void Refund(Admission admission, MonotonicTime now);
  /// Returns whether the item `id` may start now, and if so counts it as started. This combines
  /// Classify and Admit for callers that do not count the attempts of an item.
  [[nodiscard]] bool MayStart(std::string_view id, MonotonicTime now);

  void OnSuccess();
  /// Reports that an attempt of the item `id` has failed, which may begin a pause. Returns how long
  /// the current pause has lasted, or zero if there is none. If the caller delays the retry by that
  /// time, the probes of a long outage are spread over many items.
  Duration OnFailure(std::string_view id, std::string_view reason, MonotonicTime now);
  /// Begins a pause at once, for a failure that cannot be an item's fault. Returns whether a pause
  /// is now in effect. After a pause has reached `pause_max`, the result is false until an attempt
  /// succeeds.
  bool Pause(std::string_view reason, MonotonicTime now);

  /// Reports that the caller is holding back items without calling Admit. Call it every
  /// kPollInterval for as long as that is so.
  void OnHolding(MonotonicTime now);
  /// Returns the time until which items count as held back. Until then, a caller that is idle must
  /// not conclude that its backlog is empty. That time lies shortly after Admit last refused an
  /// attempt or OnHolding was last called.
  [[nodiscard]] MonotonicTime holds_until() const;
  [[nodiscard]] bool IsHoldingWork(MonotonicTime now) const { return now < holds_until(); }

 private:
  struct FailedItem {
    /// The value of `resumptions_` when the item last failed.
    std::uint64_t resumptions = 0;
    /// The result of TotalPaused when the item first failed.
    Duration paused_before;
  };

  /// Returns the total length of all pauses so far, including the current pause.
  [[nodiscard]] Duration TotalPaused(MonotonicTime now) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void BeginPause(std::string_view reason, MonotonicTime now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Ends a pause that has lasted for `pause_max`. Returns whether a pause is still in effect.
  bool CheckPause(MonotonicTime now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Log(std::string_view line) const;

  const CircuitBreakerOptions options_;
  mutable Mutex mutex_;
  std::map<std::string, FailedItem, std::less<>> failed_ ABSL_GUARDED_BY(mutex_);
  /// The number of pauses that a success has ended.
  std::uint64_t resumptions_ ABSL_GUARDED_BY(mutex_) = 0;
  /// The number of failures since the last success that count towards a pause.
  int new_failures_ ABSL_GUARDED_BY(mutex_) = 0;
  std::optional<MonotonicTime> paused_at_ ABSL_GUARDED_BY(mutex_);
  /// The total length of the pauses that have ended.
  Duration earlier_pauses_ ABSL_GUARDED_BY(mutex_);
  /// The time of the latest failure.
  MonotonicTime failed_at_ ABSL_GUARDED_BY(mutex_);
  bool has_succeeded_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_given_up_ ABSL_GUARDED_BY(mutex_) = false;
  int probes_ ABSL_GUARDED_BY(mutex_) = 0;
  MonotonicTime probe_at_ ABSL_GUARDED_BY(mutex_);
  MonotonicTime untried_at_ ABSL_GUARDED_BY(mutex_);
  MonotonicTime holds_until_ ABSL_GUARDED_BY(mutex_) = MonotonicTime::min();
};

}  // namespace sluice::env

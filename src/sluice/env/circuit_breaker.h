// SPDX-License-Identifier: Apache-2.0
#pragma once

// Pauses a consumer or a work queue during an outage, so that the outage does not use up the
// attempts of the whole backlog.
//
// A pause begins when several different messages or keys have failed and none has succeeded in
// between, and ends with the first success. A second failure of an item does not count, so a few
// that always fail cause no pause.
//
// Many bad items look like an outage, so a pause holds back only retries. Untried items still start
// at a limited rate, which costs each of them one attempt at most. When there are none, one retry
// at a time is let through as a probe, at growing intervals.
//
// Threading: any thread. Times are arguments.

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
  /// After a pause of this length, work continues normally and there is no new pause until
  /// something has succeeded.
  Duration pause_max = absl::InfiniteDuration();
  /// Receives a line when a pause begins and when it ends. It must not call the breaker.
  std::function<void(std::string_view)> log = {};
  /// Ends the line that announces a pause, for example to say how pausing is turned off.
  std::string advice = {};
};

class CircuitBreaker {
 public:
  /// The number of different items that must fail in a row.
  static constexpr int kFailuresToPause = 8;
  /// How soon a caller that was refused should ask again.
  static constexpr Duration kPollInterval = absl::Milliseconds(250);
  /// The rate of untried items during a pause.
  static constexpr int kUntriedPerSecond = 25;
  /// For this part of a pause, no probe uses the last of five or more attempts.
  static constexpr Duration kLastAttemptReserve = absl::Minutes(10);

  /// See MaySkip. Leaves time to reach an untried item within a minute.
  static constexpr Duration kSkipDelay = absl::Seconds(40);

  /// The attempt that an item is about to make.
  struct Attempt {
    std::string_view id = {};
    /// From 1. If it is 0, the item counts as untried unless it has failed in this process.
    std::int64_t number = 0;
    std::int64_t number_max = 0;  // 0: no limit

    [[nodiscard]] bool is_last() const { return number_max > 0 && number >= number_max; }
  };
  /// How an attempt may start during a pause.
  enum class Admission : std::uint8_t {
    kUntried,   // at kUntriedPerSecond
    kProbe,     // only as a probe: it is a retry, or the item's only attempt
    kReserved,  // not yet; see kLastAttemptReserve
  };

  explicit CircuitBreaker(CircuitBreakerOptions options = {}) : options_(std::move(options)) {}

  [[nodiscard]] bool IsPaused(MonotonicTime now);
  [[nodiscard]] Admission Classify(const Attempt& attempt, MonotonicTime now) const;
  /// For a service that counts every delivery: whether to go on fetching items behind this retry,
  /// which loses its attempt if the process stops. Restarts during an outage could use up the
  /// attempts of the whole backlog in this way. Until the first success, the last attempt but one
  /// is therefore skipped only after kSkipDelay, and the last one after kLastAttemptReserve.
  [[nodiscard]] bool MaySkip(const Attempt& attempt, MonotonicTime now) const;
  /// How long pauses have held the item back: the current pause, and the earlier ones since the
  /// item first failed.
  [[nodiscard]] Duration TimeInPauses(std::string_view id, MonotonicTime now) const;
  /// Returns zero if the attempt may start now, and counts it as started. Otherwise returns the
  /// time after which to ask again, at most kPollInterval.
  [[nodiscard]] Duration Admit(Admission admission, MonotonicTime now);
  /// An admitted attempt has not started, so another may take its place.
  void Refund(Admission admission, MonotonicTime now);
  /// Classify and Admit, for an item whose attempts are not counted.
  [[nodiscard]] bool MayStart(std::string_view id, MonotonicTime now);

  void OnSuccess();
  /// Returns how long the pause has lasted. Delaying the retry by that time spreads the probes of
  /// a long outage over many items.
  Duration OnFailure(std::string_view id, std::string_view reason, MonotonicTime now);
  /// Begins a pause for a failure that cannot be an item's fault. Returns false once `pause_max`
  /// has passed.
  bool Pause(std::string_view reason, MonotonicTime now);

  /// A caller that holds back items without calling Admit reports this every kPollInterval.
  void OnHolding(MonotonicTime now);
  /// The time until which items count as held back, shortly after the last refusal or OnHolding.
  [[nodiscard]] MonotonicTime holds_until() const;
  [[nodiscard]] bool IsHoldingWork(MonotonicTime now) const { return now < holds_until(); }

 private:
  struct FailedItem {
    std::uint64_t resumptions = 0;  // `resumptions_` at its last failure
    Duration paused_before;         // TotalPaused at its first failure
  };

  /// The length of all pauses so far.
  [[nodiscard]] Duration TotalPaused(MonotonicTime now) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void BeginPause(std::string_view reason, MonotonicTime now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Ends a pause that has lasted for `pause_max`. Returns whether there is still one.
  bool CheckPause(MonotonicTime now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Log(std::string_view line) const;

  const CircuitBreakerOptions options_;
  mutable Mutex mutex_;
  std::map<std::string, FailedItem, std::less<>> failed_ ABSL_GUARDED_BY(mutex_);
  std::uint64_t resumptions_ ABSL_GUARDED_BY(mutex_) = 0;
  int new_failures_ ABSL_GUARDED_BY(mutex_) = 0;  // since the last success
  std::optional<MonotonicTime> paused_at_ ABSL_GUARDED_BY(mutex_);
  Duration earlier_pauses_ ABSL_GUARDED_BY(mutex_);  // their total length
  MonotonicTime failed_at_ ABSL_GUARDED_BY(mutex_);  // the latest failure
  bool has_succeeded_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_given_up_ ABSL_GUARDED_BY(mutex_) = false;
  int probes_ ABSL_GUARDED_BY(mutex_) = 0;
  MonotonicTime probe_at_ ABSL_GUARDED_BY(mutex_);
  MonotonicTime untried_at_ ABSL_GUARDED_BY(mutex_);
  MonotonicTime holds_until_ ABSL_GUARDED_BY(mutex_) = MonotonicTime::min();
};

}  // namespace sluice::env

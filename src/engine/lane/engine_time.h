// SPDX-License-Identifier: Apache-2.0
#pragma once

// The engine's time: what the state machines use as `now`, derived from a wall clock that may be
// wrong (docs/adr/0017).
//
//   It never goes back, not even over restarts: schedules, leases and names depend on its order.
//   It equals the wall clock as long as the clock advances as fast as time passes.
//   If the clock jumps ahead, the engine's time follows only after the jump has lasted kJumpHold.
//   If the clock was set back, the engine's time runs a little slower until the clock catches up.
//   A start follows the clock at once, because the server may have been off.
//
// Jobs need the wall clock itself. For them, clock() follows a clock that was set back at once.
//
// After it followed a jump, the time stays in doubt until the clock has been steady for
// kDoubtHold: see core::ClockDoubt.
//
// Threading: one thread. Reads no clock itself.

#include <optional>

#include "core/clock_doubt.h"
#include "sluice/env/clock.h"

namespace sluice::engine {

/// Differences up to this are normal between clocks and ignored.
inline constexpr Duration kClockSlack = absl::Seconds(10);
/// How long a jump ahead must last before it is followed.
inline constexpr Duration kJumpHold = absl::Minutes(1);
/// How long the clock must agree with the engine's time before that is no longer in doubt.
inline constexpr Duration kDoubtHold = absl::Minutes(10);

class EngineTime {
 public:
  /// A virtual clock is set on purpose: it is followed at once and never in doubt.
  explicit EngineTime(bool is_virtual = false) : is_virtual_(is_virtual) {}

  /// What the log has from before this start.
  struct Past {
    Time last = absl::UnixEpoch();      // the last engine time; the epoch: the data is new
    Time ended_by = absl::UnixEpoch();  // reserved names that expired by then are deleted
  };
  void Start(const Past& past, const env::ClockReading& reading);
  /// True when doubt() has changed or there is downtime or a setback to take.
  bool Observe(const env::ClockReading& reading);

  [[nodiscard]] Time now() const { return now_; }
  /// The wall clock, without a jump ahead that has not lasted kJumpHold.
  [[nodiscard]] Time clock() const { return clock_; }
  /// By how much clock() went back. Resets it to zero.
  [[nodiscard]] Duration TakeSetBack();
  [[nodiscard]] const core::ClockDoubt& doubt() const { return doubt_; }
  /// Time that passed, or was skipped, while the server did not run. Resets it to zero.
  [[nodiscard]] Duration TakeDowntime();

  /// Negative when the clock is behind this time.
  [[nodiscard]] Duration clock_ahead() const { return wall_ - now_; }
  /// The clock and the engine's time differ by more than kClockSlack, or did within kJumpHold.
  [[nodiscard]] bool is_clock_skewed() const { return is_skewed_; }

  /// What the clock is expected to say when the engine's time is `time`.
  [[nodiscard]] Time ClockAt(Time time) const { return time - (now_ - wall_); }
  /// The engine's time at the moment when the clock says `wall`, or said so a few seconds ago. The
  /// same as `wall` unless the clock was set back.
  [[nodiscard]] Time WhenClockSays(Time wall) const;

 private:
  struct Jump {
    Duration offset;  // of the wall clock from the monotonic one
    Duration since;   // when it was first seen, in terms of watched_
  };

  bool HasHeld(Duration offset);
  void Skip(Duration skipped);

  const bool is_virtual_;
  Time now_ = absl::UnixEpoch();
  Time clock_ = absl::UnixEpoch();
  Duration set_back_;
  Time wall_ = absl::UnixEpoch();  // what the clock said last
  Duration read_passed_;           // the monotonic clock at that reading
  Duration watched_;               // total time during which the clock was observed
  std::optional<Jump> jump_;       // not followed yet
  core::ClockDoubt doubt_;
  Duration agreed_since_;  // when clock and engine time last differed, in terms of watched_
  bool is_skewed_ = false;
  Duration downtime_;
};

}  // namespace sluice::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Derives the engine's time, which the state machines use as `now`, from a wall clock that may be
// wrong (docs/adr/0017). The engine's time follows these rules:
//
// - It never goes back, not even across restarts, because schedules, leases and names rely on that.
// - It equals the wall clock as long as the clock advances as fast as time passes.
// - If the clock jumps ahead, it follows only after the jump has lasted for kJumpHold.
// - If the clock was set back, it runs a little slower until the clock catches up.
// - At a start it follows the clock at once, because the server may have been off.
//
// Jobs need the wall clock itself, so they use clock(), which follows a step backwards at once.
//
// A jump ahead may be a mistake even after the engine's time has followed it. The skipped time is
// therefore "in doubt" until the clock has been steady for kDoubtHold. Meanwhile, the skipped time
// does not count towards expiry that cannot be undone (see core::ClockDoubt).
//
// Threading: one thread. The class reads no clock itself.

#include <optional>

#include "core/clock_doubt.h"
#include "sluice/env/clock.h"

namespace sluice::engine {

/// The largest difference between two clocks that counts as normal and is ignored.
inline constexpr Duration kClockSlack = absl::Seconds(10);
/// How long a jump ahead must last before it is followed.
inline constexpr Duration kJumpHold = absl::Minutes(1);
/// How long the clock must agree with the engine's time before that time is no longer in doubt.
inline constexpr Duration kDoubtHold = absl::Minutes(10);

class EngineTime {
 public:
  /// A virtual clock is only moved on purpose, so it is followed at once and is never in doubt.
  explicit EngineTime(bool is_virtual = false) : is_virtual_(is_virtual) {}

  /// The times that the log recorded before this start.
  struct Past {
    /// The last engine time that was recorded. The Unix epoch means that the data is new.
    Time last = absl::UnixEpoch();
    /// The time up to which expired reservations of task names have been deleted.
    Time names_deleted_until = absl::UnixEpoch();
  };
  void Start(const Past& past, const env::ClockReading& reading);
  /// Advances the time to a new reading of the clock. Returns true if doubt() has changed, or if
  /// TakeDowntime or TakeSetBack has something to return.
  bool Observe(const env::ClockReading& reading);

  [[nodiscard]] Time now() const { return now_; }
  /// Returns the wall clock, but ignores a jump ahead until it has lasted for kJumpHold.
  [[nodiscard]] Time clock() const { return clock_; }
  /// Returns how far clock() has gone back since the last call.
  [[nodiscard]] Duration TakeSetBack();
  [[nodiscard]] const core::ClockDoubt& doubt() const { return doubt_; }
  /// Returns the time that passed, or was skipped, while the server was not running. Each call
  /// resets the total to zero.
  [[nodiscard]] Duration TakeDowntime();

  /// Returns how far the wall clock is ahead of now(). It is negative if the clock is behind.
  [[nodiscard]] Duration clock_ahead() const { return wall_ - now_; }
  /// Whether the clock and the engine's time differ by more than kClockSlack, or did so within the
  /// last kJumpHold.
  [[nodiscard]] bool is_clock_skewed() const { return is_skewed_; }

  /// Returns what the wall clock is expected to show when the engine's time is `time`.
  [[nodiscard]] Time ClockAt(Time time) const { return time - (now_ - wall_); }
  /// Converts a wall clock time into the engine's time. `wall` may be in the future, or up to a few
  /// seconds in the past. The result equals `wall` unless the clock was set back.
  [[nodiscard]] Time WhenClockSays(Time wall) const;

 private:
  struct Jump {
    Duration offset;  // the wall clock minus the monotonic clock
    Duration since;   // the value of `watched_` when the jump was first seen
  };

  bool HasHeld(Duration offset);
  void Skip(Duration skipped);

  const bool is_virtual_;
  Time now_ = absl::UnixEpoch();
  Time clock_ = absl::UnixEpoch();
  Duration set_back_;
  Time wall_ = absl::UnixEpoch();  // the last reading of the wall clock
  Duration read_passed_;           // the monotonic clock at that reading
  Duration watched_;               // total time during which the clock was observed
  std::optional<Jump> jump_;       // a jump ahead that has not been followed yet
  core::ClockDoubt doubt_;
  /// The value of `watched_` when the clock and the engine's time last differed.
  Duration agreed_since_;
  bool is_skewed_ = false;
  Duration downtime_;
};

}  // namespace sluice::engine

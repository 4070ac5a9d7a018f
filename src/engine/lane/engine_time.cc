// SPDX-License-Identifier: Apache-2.0
#include "engine/lane/engine_time.h"

#include <algorithm>
#include <utility>

namespace sluice::engine {
namespace {

// Speed of the engine's time while it is ahead of a clock that was set back.
constexpr double kPaceAhead = 0.9;
// Expired names are deleted at least every hour (core/tasks/lifecycle/tombstones.h). If that was
// further behind, the engine's time was in doubt before this start.
constexpr Duration kSweptWithin = absl::Hours(2);

}  // namespace

void EngineTime::Start(const Past& past, const env::ClockReading& reading) {
  wall_ = FloorToMicros(reading.wall);
  read_passed_ = reading.passed;
  now_ = std::max(past.last, wall_);
  clock_ = is_virtual_ ? now_ : wall_;
  is_skewed_ = !is_virtual_ && now_ - wall_ > kClockSlack;
  if (past.last == absl::UnixEpoch()) return;  // new data: nothing can expire by mistake
  if (!is_virtual_ && past.names_deleted_until != absl::UnixEpoch() &&
      past.last - past.names_deleted_until > kSweptWithin) {
    doubt_ = {past.last - past.names_deleted_until, now_};
  }
  if (now_ - past.last > kClockSlack) Skip(now_ - past.last);
}

bool EngineTime::Observe(const env::ClockReading& reading) {
  const Duration passed = std::max(reading.passed - read_passed_, absl::ZeroDuration());
  const Time wall = FloorToMicros(reading.wall);
  if (passed == absl::ZeroDuration() && wall == wall_) return false;
  wall_ = wall;
  read_passed_ = reading.passed;
  if (passed <= kClockSlack) {
    watched_ += passed;
  } else if (!is_virtual_) {
    // The process was suspended or the machine slept. This says nothing about whether the clock is
    // right, so it does not count as observed.
    downtime_ += passed;
  }

  const Time expected = clock_ + FloorToMicros(passed);
  const bool is_followed =
      wall - expected <= kClockSlack || HasHeld(wall - absl::UnixEpoch() - reading.passed);
  if (is_followed) jump_.reset();
  const Duration jumped = wall - (now_ + passed);
  if (is_virtual_) {
    now_ = std::max(wall, now_ + FloorToMicros(passed));
  } else if (jumped <= kClockSlack) {
    now_ = wall >= now_ ? wall : now_ + FloorToMicros(passed * kPaceAhead);
  } else if (is_followed) {
    now_ = wall;
    Skip(jumped);
  } else {
    now_ += FloorToMicros(passed);
  }
  clock_ = is_virtual_ ? now_ : is_followed ? wall : expected;
  if (expected - clock_ > kClockSlack) set_back_ += expected - clock_;

  if (absl::AbsDuration(now_ - wall) > kClockSlack) {
    agreed_since_ = watched_;
    is_skewed_ = !is_virtual_;
  }
  if (watched_ - agreed_since_ >= kJumpHold) is_skewed_ = false;
  const bool is_sure = watched_ - agreed_since_ >= kDoubtHold;
  const bool was_in_doubt = doubt_.span > absl::ZeroDuration();
  if (was_in_doubt && is_sure) doubt_ = {};
  return (was_in_doubt && is_sure) || downtime_ + set_back_ > absl::ZeroDuration();
}

// The offset must have been the same all the time.
bool EngineTime::HasHeld(Duration offset) {
  if (!jump_ || absl::AbsDuration(offset - jump_->offset) > kClockSlack) {
    jump_ = Jump{offset, watched_};
  }
  return watched_ - jump_->since >= kJumpHold;
}

void EngineTime::Skip(Duration skipped) {
  downtime_ += skipped;
  if (is_virtual_) return;
  doubt_ = {doubt_.span + skipped, now_};
  agreed_since_ = watched_;
}

Duration EngineTime::TakeDowntime() { return std::exchange(downtime_, absl::ZeroDuration()); }

Duration EngineTime::TakeSetBack() { return std::exchange(set_back_, absl::ZeroDuration()); }

Time EngineTime::WhenClockSays(Time wall) const {
  const Duration ahead = wall - wall_;
  // A time further in the past may be from before the clock was set back.
  if (now_ - wall_ <= kClockSlack || ahead < -kClockSlack) return wall;
  const double pace = is_virtual_ || ahead < absl::ZeroDuration() ? 1 : kPaceAhead;
  return std::max(wall, now_ + FloorToMicros(ahead * pace));
}

}  // namespace sluice::engine

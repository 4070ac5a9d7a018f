// SPDX-License-Identifier: Apache-2.0
#pragma once

// The timers of one event loop. Every call has a deadline that is nearly always cleared before it
// expires, so setting and clearing must be cheap: an intrusive binary heap, without an allocation
// per timer.
//
// Threading: the loop's thread.
// Ownership: the caller owns a timer, and clears it before destroying it.

#include <cstddef>
#include <vector>

#include "sluice/env/monotonic_clock.h"

namespace sluice::net {

class Timer {
 public:
  Timer() = default;
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;

  /// Called on expiry. The timer is no longer set, and may set or destroy itself.
  virtual void OnTimer() = 0;
  [[nodiscard]] bool IsSet() const { return index_ != kNotInHeap; }

 protected:
  virtual ~Timer() = default;  // since TimerHeap is a friend

 private:
  friend class TimerHeap;
  static constexpr std::size_t kNotInHeap = static_cast<std::size_t>(-1);

  env::MonotonicTime when_;
  std::size_t index_ = kNotInHeap;
};

class TimerHeap {
 public:
  /// Sets or resets the timer.
  void Set(Timer* timer, env::MonotonicTime when);
  /// Does nothing when the timer is not set.
  void Clear(Timer* timer);
  /// The earliest expiry, or MonotonicTime::max().
  [[nodiscard]] env::MonotonicTime next() const;
  /// Fires all timers that expire at or before `now`.
  void RunDue(env::MonotonicTime now);

 private:
  void Put(Timer* timer, std::size_t index);
  void SiftUp(std::size_t index);
  void SiftDown(std::size_t index);

  std::vector<Timer*> heap_;
};

}  // namespace sluice::net

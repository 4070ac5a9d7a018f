// SPDX-License-Identifier: Apache-2.0
#pragma once

// A clock that is moved by calls, for tests, the simulation and `serve --virtual-time`.
//
// Threading: any thread. Callbacks run one at a time on the thread that moves the clock.

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>

#include "sluice/env/clock.h"
#include "sluice/env/mutex.h"

namespace sluice::env {

class VirtualClock : public Clock {
 public:
  explicit VirtualClock(Time start) : set_us_(ToMicros(start)) {}
  VirtualClock(const VirtualClock&) = delete;
  VirtualClock& operator=(const VirtualClock&) = delete;

  [[nodiscard]] Time Now() const override;
  /// The time passed is the sum of all calls of Advance.
  [[nodiscard]] ClockReading Read() const override;
  /// Always one hour: callbacks of `OnAdvance` wake sleeping threads.
  [[nodiscard]] Duration RealTimeUntil(Time deadline) const override;

  /// Moves the clock forward by `by`, at least zero, and then runs the callbacks.
  void Advance(Duration by);
  /// Sets the clock to `now`, which may be earlier, as an operator would: no time passes.
  void Set(Time now);

  /// Removes the callback when destroyed, after a running call has ended.
  class Registration {
   public:
    Registration() = default;
    ~Registration() { Reset(); }
    Registration(Registration&& other) noexcept : clock_(other.clock_), id_(other.id_) {
      other.clock_ = nullptr;
    }
    Registration& operator=(Registration&& other) noexcept;
    void Reset();

   private:
    friend class VirtualClock;
    Registration(VirtualClock* clock, std::uint64_t id) : clock_(clock), id_(id) {}
    VirtualClock* clock_ = nullptr;
    std::uint64_t id_ = 0;
  };

  /// Calls `wake` after each change of the clock. It may read the clock, but must not change it or
  /// add or remove callbacks. The clock must outlive the registration.
  [[nodiscard]] Registration OnAdvance(std::function<void()> wake);

 private:
  void WakeAll();

  // The time is their sum, so that readers see both change together.
  std::atomic<std::int64_t> set_us_;
  std::atomic<std::int64_t> passed_us_ = 0;
  Mutex callbacks_mutex_;  // held while callbacks run
  std::map<std::uint64_t, std::function<void()>> callbacks_ ABSL_GUARDED_BY(callbacks_mutex_);
  std::uint64_t next_id_ ABSL_GUARDED_BY(callbacks_mutex_) = 1;
};

}  // namespace sluice::env

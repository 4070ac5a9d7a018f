// SPDX-License-Identifier: Apache-2.0
#pragma once

// Simulated time: a queue of actions ordered by time, then by insertion.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "sluice/time.h"

namespace sluice::sim {

class EventLoop {
 public:
  using Action = std::function<void()>;

  explicit EventLoop(Time start) : now_(start) {}

  [[nodiscard]] Time now() const { return now_; }
  /// How far the system clocks of all machines are ahead. It outlasts their processes.
  [[nodiscard]] Duration clock_error() const { return clock_error_; }
  void set_clock_error(Duration error) { clock_error_ = error; }
  /// Schedules an action of a client, a target or the operator; for a server, see process.h.
  void At(Time when, Action action) {
    events_.emplace(std::pair{std::max(when, now_), next_++}, std::move(action));
  }
  /// Suspends the machine: actions that are due in the meantime run when it wakes up.
  void Suspend(Duration span) { now_ += span; }

  /// Runs the next action. Returns false if none is due before `end`.
  bool RunOne(Time end) {
    if (events_.empty() || events_.begin()->first.first > end) {
      now_ = std::max(now_, end);
      return false;
    }
    const auto event = events_.extract(events_.begin());
    now_ = std::max(now_, event.key().first);
    event.mapped()();
    return true;
  }

 private:
  Time now_;
  Duration clock_error_;
  std::uint64_t next_ = 0;
  std::map<std::pair<Time, std::uint64_t>, Action> events_;
};

}  // namespace sluice::sim

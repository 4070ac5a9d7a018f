// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides how many messages a handler holds, from the time that its calls take.
//
// A held message is unavailable to other consumers, and loses an attempt if it has to be
// returned. So the limit starts at one call for each worker. Prefetching only hides the round trip
// to the service, and is limited to half a second of work. Each change replaces the stream, so the
// limit moves in large steps: it grows when it can at least double, shrinks when it holds four
// times the intended work, and does not grow for a while after that.
//
// Threading: requires the caller's lock. Times are arguments and must not decrease.

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "sluice/env/monotonic_clock.h"
#include "sluice/time.h"

namespace sluice::consumer {

class Prefetch {
 public:
  using When = env::MonotonicTime;

  /// `batch`: the messages of one call, at least 1. `drain`: the time for what is held at a stop.
  Prefetch(std::int64_t messages_max, std::size_t batch, Duration drain);

  /// The number of calls that can run at the same time.
  void SetWorkers(std::size_t workers);
  /// A worker is taken.
  void OnBegin(When now);
  /// The worker that was taken at `begun` is free again.
  void OnEnd(When now, When begun, std::size_t messages);
  /// Forgets the calls that have ended, because the next ones may be much slower.
  void Reset();

  [[nodiscard]] std::int64_t limit() const;
  /// The limit without prefetching.
  [[nodiscard]] std::int64_t limit_min() const;
  /// Whether twice the limit might not be handled within the drain time.
  [[nodiscard]] bool is_strict() const { return is_strict_; }

 private:
  using Seconds = std::chrono::duration<double>;

  /// Calls that have ended since the last decision.
  struct Window {
    std::int64_t calls = 0;
    std::int64_t messages = 0;
    Seconds occupied{0};  // the sum of their durations
    Seconds busy{0};      // the time in which at least one was running
  };
  void Decide(Seconds elapsed, When now);

  const std::int64_t messages_max_;
  const std::int64_t batch_;
  const Seconds drain_;
  const Seconds horizon_;  // of the work to prefetch
  std::int64_t workers_ = 1;
  std::int64_t ahead_ = 0;  // prefetched messages
  bool is_strict_ = true;
  bool has_decided_ = false;
  When grow_at_;

  Window window_;
  std::size_t running_ = 0;
  When busy_since_;  // what is earlier is in the window
};

}  // namespace sluice::consumer

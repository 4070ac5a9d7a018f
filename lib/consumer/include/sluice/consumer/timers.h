// SPDX-License-Identifier: Apache-2.0
#pragma once

// The clock and timers that consumers and publishers use. They come from the broker (the connection
// to the messaging service), so that a test broker can simulate time.
//
// Threading: any thread may call the timers. Scheduled functions run one at a time on a thread of
// the implementation, and must not block.

#include "absl/functional/any_invocable.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::consumer {

class Timers {
 public:
  virtual ~Timers() = default;
  [[nodiscard]] virtual env::MonotonicTime Now() const = 0;
  /// Runs `function` once, no earlier than `when`. Functions that are still scheduled when the
  /// timers are destroyed never run.
  virtual void At(env::MonotonicTime when, absl::AnyInvocable<void()> function) = 0;
  /// Adds `count`, which may be negative, to the number of handlers and other functions that are
  /// queued or running on consumers' threads. Simulated timers use this number to tell when nothing
  /// is in progress.
  virtual void AddWork(int /*count*/) {}
};

}  // namespace sluice::consumer

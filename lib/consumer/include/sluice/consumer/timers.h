// SPDX-License-Identifier: Apache-2.0
#pragma once

// The time of a consumer. It comes from the broker, so that tests can advance it.
//
// Threading: any thread. Functions run on a thread of the implementation, one at a time, and must
// not block.

#include "absl/functional/any_invocable.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::consumer {

class Timers {
 public:
  virtual ~Timers() = default;
  [[nodiscard]] virtual env::MonotonicTime Now() const = 0;
  /// Runs `function` once, not before `when`. Functions that are left when the timers are destroyed
  /// do not run.
  virtual void At(env::MonotonicTime when, absl::AnyInvocable<void()> function) = 0;
  /// Adds to the number of handlers and other functions that run on threads of consumers. Timers
  /// that tests advance need it to know when nothing is in progress.
  virtual void AddWork(int /*count*/) {}
};

}  // namespace sluice::consumer

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Timers on the system's monotonic clock. Their thread starts with the first timer.
//
// Threading: any thread; a timer function may destroy the object.

#include <utility>

#include "env/thread_pool.h"
#include "sluice/consumer/timers.h"
#include "sluice/env/system.h"

namespace sluice::consumer {

class SystemTimers final : public Timers {
 public:
  [[nodiscard]] env::MonotonicTime Now() const override { return env::SteadyClock().Now(); }

  void At(env::MonotonicTime when, absl::AnyInvocable<void()> function) override {
    thread_.PostAt(when, [this, run = std::move(function)]() mutable {
      if (!thread_.is_stopping()) run();  // a stopping pool still runs the jobs that are due
    });
  }

  /// Whether the caller is a timer function.
  [[nodiscard]] bool IsCurrent() const { return thread_.IsCurrent(); }

 private:
  env::ThreadPool thread_{{.name = "consumer-timer"}};
};

}  // namespace sluice::consumer

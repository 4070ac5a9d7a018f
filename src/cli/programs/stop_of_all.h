// SPDX-License-Identifier: Apache-2.0
#pragma once

// Recognizes a stop that signals every process of a service, which is the default of systemd. Such
// a stop interrupts our programs, but we cannot see the signals that they get. We can see those of
// the watchdog (group_watchdog.h), which nobody has a reason to signal on its own.
//
// The processes get their signals one after the other, so a program may exit before the watchdog
// has its signal. We therefore allow a short time for all signals to be sent. It begins when this
// process or the watchdog is seen to have one, and the results of programs wait until it is over.
//
// Threading: any thread. Failure: a program keeps its result if it exits before both this process
// and the watchdog get their signals. Service managers signal the main process first.

#include <functional>

#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::cli {

class StopOfAll {
 public:
  static constexpr Duration kSendingTime = absl::Milliseconds(250);

  /// Returns whether a process has been sent a stop signal. It is called from any thread.
  using IsSignalled = std::function<bool()>;

  StopOfAll(IsSignalled this_process, IsSignalled watchdog);

  /// Whether such a stop may have reached a program that started at `began` and has just exited.
  /// Blocks while the signals may still be on their way.
  [[nodiscard]] bool HasReached(env::MonotonicTime began);

 private:
  const IsSignalled this_process_;
  const IsSignalled watchdog_;
  env::Mutex mutex_;
  bool has_seen_own_signal_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_seen_watchdog_signal_ ABSL_GUARDED_BY(mutex_) = false;
  env::MonotonicTime all_sent_at_ ABSL_GUARDED_BY(mutex_) = env::MonotonicTime::min();
};

}  // namespace sluice::cli

// SPDX-License-Identifier: Apache-2.0
#include "cli/programs/stop_of_all.h"

#include <utility>

#include "cli/common/terminal.h"
#include "env/sleep.h"
#include "sluice/env/system.h"

namespace sluice::cli {

StopOfAll::StopOfAll(IsSignalled this_process, IsSignalled watchdog)
    : this_process_(std::move(this_process)), watchdog_(std::move(watchdog)) {}

bool StopOfAll::HasReached(env::MonotonicTime began) {
  for (;;) {
    const env::MonotonicTime now = env::SteadyClock().Now();
    const bool has_own_signal = this_process_();
    const bool has_watchdog_signal = watchdog_();
    env::MutexLock lock(mutex_);
    if (has_own_signal && !std::exchange(has_seen_own_signal_, true)) {
      all_sent_at_ = env::After(env::SteadyClock().Now(), kSendingTime);
    }
    if (has_watchdog_signal && !std::exchange(has_seen_watchdog_signal_, true)) {
      all_sent_at_ = env::After(env::SteadyClock().Now(), kSendingTime);
      PrintError(
          "warning: a stop signal was sent to the running commands too, so their work will run "
          "again. To give them time to finish under systemd, set KillMode=mixed");
    }
    const env::MonotonicTime all_sent_at = all_sent_at_;
    if (now >= all_sent_at) return has_watchdog_signal && began < all_sent_at;
    lock.Unlock();
    env::SleepFor(absl::FromChrono(all_sent_at - now), {});
  }
}

}  // namespace sluice::cli

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Limits the retries after NOT_FOUND. The queue name may be wrong, which should be reported soon,
// or the queue may be inactive after a month without use, and its reactivation takes minutes.
// Retries therefore continue until both the allowed attempts are used and `queue_wake_time` has
// passed.
//
// Threading: a value.

#include <chrono>
#include <optional>
#include <string>

#include "sink_option_table.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/random.h"
#include "sluice/sink/options.h"

namespace sluice::sink {

/// For the error after the budget is exhausted.
[[nodiscard]] inline std::string NotFoundHint() {
  return fmt::format(
      "the queue may not exist, or is being reactivated after a long idle time (if so, raise {})",
      KeyOf(&WriterOptions::Builder::set_queue_wake_time));
}

/// The limits; each create has its own State.
class NotFoundBudget {
 public:
  /// The NOT_FOUND results of one create.
  struct State {
    int failures = 0;
    env::MonotonicTime first;  // time of the first one
  };

  explicit NotFoundBudget(const WriterOptions& options)
      : schedule_(options.not_found_schedule()), wake_time_(options.queue_wake_time()) {}

  /// Counts a NOT_FOUND and returns the delay before the next attempt; nothing if the budget is
  /// exhausted.
  std::optional<std::chrono::milliseconds> NextBackoff(env::MonotonicTime now, env::Random& random,
                                                       State* spent) const {
    if (spent->failures++ == 0) spent->first = now;
    if (!schedule_.MayRetryAfter(spent->failures) && now - spent->first >= wake_time_) {
      return std::nullopt;
    }
    return schedule_.Jittered(spent->failures, random);
  }

 private:
  RetrySchedule schedule_;
  std::chrono::milliseconds wake_time_;
};

}  // namespace sluice::sink

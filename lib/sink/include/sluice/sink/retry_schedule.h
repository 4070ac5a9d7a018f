// SPDX-License-Identifier: Apache-2.0
#pragma once

// Computes the delays between retries, using exponential backoff with jitter.
//
// Threading: a RetrySchedule is a plain value.

#include <chrono>
#include <cstdint>

#include "sluice/env/random.h"

namespace sluice::sink {

/// A schedule whose delays double from `initial` up to `max`. Jitter then changes each delay by up
/// to 25% in either direction, so a delay can exceed `max`.
class RetrySchedule {
 public:
  RetrySchedule(std::chrono::milliseconds initial, std::chrono::milliseconds max, int max_attempts)
      : initial_(initial), max_(max), max_attempts_(max_attempts) {}

  /// The total number of attempts, including the first.
  [[nodiscard]] int max_attempts() const { return max_attempts_; }
  /// Whether another attempt is allowed after `failures` failures.
  [[nodiscard]] bool MayRetryAfter(int failures) const { return failures < max_attempts_; }
  /// Returns the delay after failure number `failure`, without jitter. The first failure is 1.
  [[nodiscard]] std::chrono::milliseconds Backoff(int failure) const;
  /// Returns `Backoff(failure)` with jitter, in whole milliseconds. The result is at least 1 ms.
  [[nodiscard]] std::chrono::milliseconds Jittered(int failure, env::Random& random) const;

 private:
  std::chrono::milliseconds initial_;
  std::chrono::milliseconds max_;
  int max_attempts_;
};

}  // namespace sluice::sink

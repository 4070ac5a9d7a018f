// SPDX-License-Identifier: Apache-2.0
#pragma once

// Exponential backoff with jitter, for every retry whose schedule no API prescribes.
//
// Threading: values.

#include <cstdint>

#include "sluice/env/random.h"
#include "sluice/time.h"

namespace sluice::env {

/// The range of the random factor of a delay.
struct Jitter {
  double min = 1;
  double max = 1;

  [[nodiscard]] Duration Apply(Duration delay, Random& random) const {
    return delay * (min + (max - min) * random.Unit());
  }
};

/// The default multiplier and jitter are those of gRPC's connection backoff.
struct BackoffPolicy {
  Duration initial = absl::Milliseconds(100);
  Duration max = absl::Seconds(5);  // before jitter
  double multiplier = 1.6;          // more than 1
  Jitter jitter = {0.8, 1.2};

  /// The delay after this many consecutive failures (from 1), without jitter.
  [[nodiscard]] Duration Delay(std::int64_t failures) const;

  [[nodiscard]] Duration Delay(std::int64_t failures, Random& random) const {
    return jitter.Apply(Delay(failures), random);
  }
};

/// Counts the consecutive failures of one operation.
class Backoff {
 public:
  explicit Backoff(const BackoffPolicy& policy = {}) : policy_(policy) {}

  /// Records a failure and returns the delay before the retry.
  [[nodiscard]] Duration Next(Random& random) { return policy_.Delay(++failures_, random); }

  void Reset() { failures_ = 0; }

 private:
  BackoffPolicy policy_;
  std::int64_t failures_ = 0;
};

}  // namespace sluice::env

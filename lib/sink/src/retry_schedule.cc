// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/retry_schedule.h"

#include <algorithm>

#include "env/backoff.h"
#include "sluice/time.h"

namespace sluice::sink {
namespace {

env::BackoffPolicy DoublingPolicy(std::chrono::milliseconds initial,
                                  std::chrono::milliseconds max) {
  return {.initial = absl::FromChrono(initial),
          .max = absl::FromChrono(max),
          .multiplier = 2,
          .jitter = {0.75, 1.25}};
}

}  // namespace

std::chrono::milliseconds RetrySchedule::Backoff(int failure) const {
  return absl::ToChronoMilliseconds(DoublingPolicy(initial_, max_).Delay(failure));
}

std::chrono::milliseconds RetrySchedule::Jittered(int failure, env::Random& random) const {
  const Duration delay = DoublingPolicy(initial_, max_).Delay(failure, random);
  return std::max(absl::ToChronoMilliseconds(delay), std::chrono::milliseconds(1));
}

}  // namespace sluice::sink

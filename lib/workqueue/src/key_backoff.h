// SPDX-License-Identifier: Apache-2.0
#pragma once

// How long a key waits before its next run (docs/clients/workqueue.md#backoff).
//
// Threading: any thread, if the random source allows it.

#include <algorithm>
#include <cstdint>

#include "env/backoff.h"
#include "sluice/workqueue/options.h"

namespace sluice::workqueue {

/// After a failed run: exponential in the number of attempts, plus up to 50 % of jitter.
[[nodiscard]] inline env::BackoffPolicy FailureBackoff(const QueueOptions& queue) {
  return {.initial = queue.backoff_period,
          .max = queue.backoff_max,
          .multiplier = 2,
          .jitter = {1, 1.5}};
}

/// After a requeue that names no delay, such as the recovery of a key whose process died: linear in
/// the number of attempts, without jitter. Only for keys whose priority is not 0; others can run
/// immediately.
[[nodiscard]] inline Duration RequeueBackoff(const QueueOptions& queue, std::int64_t attempts) {
  return std::min(queue.backoff_period * std::max<std::int64_t>(attempts, 1), queue.backoff_max);
}

/// After a run that was interrupted, such as by a shutdown: 15 to 45 seconds, so that the process
/// has exited by then.
[[nodiscard]] inline Duration InterruptedDelay(env::Random& random) {
  return env::Jitter{0.5, 1.5}.Apply(absl::Seconds(30), random);
}

}  // namespace sluice::workqueue

// SPDX-License-Identifier: Apache-2.0
#include "env/backoff.h"

#include <algorithm>

namespace sluice::env {

Duration BackoffPolicy::Delay(std::int64_t failures) const {
  Duration delay = initial;
  for (; failures > 1 && delay > absl::ZeroDuration() && delay < max; --failures) {
    delay *= multiplier;
  }
  return std::min(delay, max);
}

}  // namespace sluice::env

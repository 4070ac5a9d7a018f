// SPDX-License-Identifier: Apache-2.0
#pragma once

// The number of rounds of a random test: few by default, or SLUICE_SOAK_ROUNDS. Test code only.

#include <algorithm>
#include <cstdlib>
#include <string>

namespace sluice::store {

inline int RoundsOr(int normal) {
  const char* rounds = std::getenv("SLUICE_SOAK_ROUNDS");  // NOLINT(concurrency-mt-unsafe)
  return rounds == nullptr ? normal : std::max(1, std::atoi(rounds));
}

}  // namespace sluice::store

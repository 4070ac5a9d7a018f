// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides when to believe a broker that denies a topic or an offset. One that has just started, or
// has not noticed yet that it no longer leads, does so wrongly for a moment, and librdkafka before
// 2.1 has no leader epochs to tell.
//
// Threading: one thread.

#include <chrono>
#include <optional>

#include "sluice/env/monotonic_clock.h"

namespace sluice::kafka {

class Suspicion {
 public:
  /// Denials are believed when they have gone on for this long, without a longer gap than this.
  static constexpr std::chrono::seconds kDuration{5};
  static constexpr std::chrono::seconds kGapMax{3};

  /// Notes a denial, and returns whether to believe it.
  [[nodiscard]] bool Confirm(env::MonotonicTime now) {
    if (!last_ || now - *last_ > kGapMax) first_ = now;
    last_ = now;
    return now - first_ >= kDuration;
  }

  void Clear() { last_.reset(); }

 private:
  env::MonotonicTime first_;
  std::optional<env::MonotonicTime> last_;
};

}  // namespace sluice::kafka

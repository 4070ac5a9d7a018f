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

  Suspicion() = default;
  /// For another symptom that counts only when it persists.
  Suspicion(std::chrono::milliseconds duration, std::chrono::milliseconds gap_max)
      : duration_(duration), gap_max_(gap_max) {}

  /// Notes a denial, and returns whether to believe it.
  [[nodiscard]] bool Confirm(env::MonotonicTime now) {
    if (!last_ || now - *last_ > gap_max_) first_ = now;
    last_ = now;
    return now - first_ >= duration_;
  }

  void Clear() { last_.reset(); }

 private:
  std::chrono::milliseconds duration_ = kDuration;
  std::chrono::milliseconds gap_max_ = kGapMax;
  env::MonotonicTime first_;
  std::optional<env::MonotonicTime> last_;
};

}  // namespace sluice::kafka

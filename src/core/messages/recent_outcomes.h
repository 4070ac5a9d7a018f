// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tells how a subscription's messages have ended in the last five to ten minutes. It remembers the
// subscription's totals at two earlier times, so an acknowledgement costs it nothing.
//
// Threading: one thread. Failure: none.

#include <cstdint>

#include "sluice/time.h"

namespace sluice::core {

struct MessageOutcomes {
  std::uint64_t ended = 0;  // acknowledged, or forwarded as dead letters
  std::uint64_t dead_letters = 0;
};

class RecentOutcomes {
 public:
  explicit RecentOutcomes(Time now) : newer_time_(now) {}

  /// Call this periodically, with the totals since the process started.
  void Observe(const MessageOutcomes& totals, Time now) {
    if (now - newer_time_ < kSpan) return;
    // After a jump of the clock, nothing is recent.
    older_ = now - newer_time_ < 2 * kSpan ? newer_ : totals;
    newer_ = totals;
    newer_time_ = now;
  }

  [[nodiscard]] MessageOutcomes Of(const MessageOutcomes& totals) const {
    return {totals.ended - older_.ended, totals.dead_letters - older_.dead_letters};
  }

 private:
  static constexpr Duration kSpan = absl::Minutes(5);

  MessageOutcomes older_;
  MessageOutcomes newer_;
  Time newer_time_;
};

}  // namespace sluice::core

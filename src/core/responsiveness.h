// SPDX-License-Identifier: Apache-2.0
#pragma once

// Counts the open requests of a key, a queue or a push subscription, and decides whether it may use
// the reserve: the last tenth of the slots that it shares with others (docs/adr/0030).
//
// A sender with nothing open may always take one slot. Beyond that, each response permits two more
// requests, so a receiver that responds can fill all slots, and one that stops responding takes
// hardly any more. A response permits nothing while the sender's other requests are overdue,
// because a receiver that hangs on a part of its requests would otherwise fill the reserve, too.
//
// Threading: one thread. Failure: none.

#include <cstdint>

#include "sluice/time.h"

namespace sluice::core {

/// Whether only the reserve of `limit` is left when `used` is taken.
template <typename Count>
[[nodiscard]] constexpr bool IsReserveReached(Count used, Count limit) {
  return used >= limit - limit / 10;
}

class Responsiveness {
 public:
  void Started(Time now);
  /// `started_at` is the time that was passed to Started.
  void Ended(Time started_at, bool has_response, Time now);

  [[nodiscard]] std::int32_t open() const { return open_; }
  /// Only Ended can turn this from false to true.
  [[nodiscard]] bool may_use_reserve() const { return open_ == 0 || permits_ > 0; }
  /// Whether the open requests have taken much longer than the recent responses.
  [[nodiscard]] bool IsStalled(Time now) const;
  /// The average time for which the requests have been open.
  [[nodiscard]] Duration MeanAge(Time now) const;

 private:
  [[nodiscard]] bool IsOverdue(std::int64_t now_us, std::int64_t slack_us) const;
  [[nodiscard]] std::int64_t MeanAgeMicros(std::int64_t now_us) const;

  std::int32_t open_ = 0;
  std::int32_t permits_ = 0;
  bool has_started_since_response_ = false;
  std::int64_t responded_us_ = 0;
  std::int64_t latency_us_ = 0;     // the highest recent latency
  std::uint64_t start_sum_us_ = 0;  // of the open requests, modulo 2^64
};

}  // namespace sluice::core

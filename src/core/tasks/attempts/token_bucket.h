// SPDX-License-Identifier: Apache-2.0
#pragma once

// The rate limit of a queue or key: a bucket of at most `burst` tokens that fills continuously at
// `rate` tokens a second. Each dispatch takes a token. It has no timer, but tells when the next
// token will be available.
//
// Threading: one thread. Failure: none.

#include <cstdint>

#include "sluice/time.h"

namespace sluice::core {

class TokenBucket {
 public:
  /// The content of a bucket at one time, in the units of `credit_`.
  struct Level {
    double credit = 0;
    Time time;

    friend bool operator==(const Level&, const Level&) = default;
  };

  /// Requires: rate >= 0 and finite, burst >= 1.
  static TokenBucket Full(double rate, std::int32_t burst, Time now);
  static TokenBucket Empty(double rate, std::int32_t burst, Time now);
  static TokenBucket At(double rate, std::int32_t burst, const Level& level);

  [[nodiscard]] Level level() const { return {credit_, FromMicros(credit_us_)}; }

  /// Takes a token if one is available.
  bool TryTake(Time now);

  /// The first microsecond at which TryTake succeeds, perhaps in the past. InfiniteFuture if that
  /// is more than a century away.
  [[nodiscard]] Time NextTokenTime() const;
  /// The same for a full bucket.
  [[nodiscard]] Time FullTime() const { return TimeOfCredit(credit_max_); }

  /// For statistics. Between 0 and burst.
  [[nodiscard]] double TokensAt(Time now) const;

  /// Tokens accrue at the old rate until `now`, and at the new one from then on.
  void Configure(double rate, std::int32_t burst, Time now);

 private:
  TokenBucket(double rate, std::int32_t burst, double credit, Time now);
  [[nodiscard]] Time TimeOfCredit(double credit) const;
  [[nodiscard]] double CreditAt(std::int64_t us) const;

  // In millionths of a token, so that a microsecond adds `rate_`. Exact in a double for every rate
  // that is a multiple of 2^-20. It changes only when a token is taken, so that frequent reads do
  // not cost precision.
  double credit_;
  std::int64_t credit_us_;  // the time of `credit_`
  double rate_;
  double credit_max_;
};

}  // namespace sluice::core

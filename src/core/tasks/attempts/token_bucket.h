// SPDX-License-Identifier: Apache-2.0
#pragma once

// Enforces the rate limit of a queue or key. The bucket holds at most `burst` tokens and fills
// continuously at `rate` tokens per second. Each dispatch takes one token. The bucket has no timer;
// instead, it tells the caller when the next token will be available.
//
// Threading: one thread. Failure: none.

#include <cstdint>

#include "sluice/time.h"

namespace sluice::core {

class TokenBucket {
 public:
  /// How full a bucket was at a given time. `credit` is in millionths of a token.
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

  /// Returns the first microsecond at which TryTake succeeds, which may be in the past. Returns
  /// InfiniteFuture if that time is more than a century away.
  [[nodiscard]] Time NextTokenTime() const;
  /// Returns the first microsecond at which the bucket is full, with the same rules
  /// as NextTokenTime.
  [[nodiscard]] Time FullTime() const { return TimeOfCredit(credit_max_); }

  /// Returns the number of tokens at `now`, between 0 and the burst size. It is used
  /// for statistics.
  [[nodiscard]] double TokensAt(Time now) const;

  /// Changes the limits. Tokens accrue at the old rate until `now`, and at the new rate from
  /// then on.
  void Configure(double rate, std::int32_t burst, Time now);

 private:
  TokenBucket(double rate, std::int32_t burst, double credit, Time now);
  [[nodiscard]] Time TimeOfCredit(double credit) const;
  [[nodiscard]] double CreditAt(std::int64_t us) const;

  // The content of the bucket in millionths of a token, so that each microsecond adds `rate_`. A
  // double holds this exactly for every rate that is a multiple of 2^-20. Reads do not update the
  // value, so frequent reads cost no precision.
  double credit_;
  std::int64_t credit_us_;  // the time at which `credit_` was computed, in microseconds
  double rate_;
  double credit_max_;
};

}  // namespace sluice::core

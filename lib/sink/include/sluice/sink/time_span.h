// SPDX-License-Identifier: Apache-2.0
#pragma once

// The type in which option setters take a duration. Pass a std::chrono duration, such as
// `std::chrono::seconds(5)`, and it converts implicitly.
//
// Threading: a TimeSpan is a plain value.

#include <chrono>
#include <cstdint>
#include <utility>

namespace sluice::sink {

/// Holds any integral std::chrono duration and detects overflow. A duration of more than 292 years
/// does not fit into 64-bit nanoseconds, and std::chrono would silently turn 600 years into 15. The
/// setters refuse a duration that does not fit.
class TimeSpan {
 public:
  using Nanoseconds = std::chrono::nanoseconds;

  constexpr TimeSpan() = default;
  /// This constructor is implicit, like the conversions of std::chrono.
  template <typename Rep, typename Period>
    requires std::convertible_to<std::chrono::duration<Rep, Period>, Nanoseconds>
  // NOLINTNEXTLINE(google-explicit-constructor)
  constexpr TimeSpan(std::chrono::duration<Rep, Period> value) {
    using Unit = std::chrono::duration<std::int64_t, Period>;
    constexpr std::int64_t kMax = std::chrono::duration_cast<Unit>(Nanoseconds::max()).count();
    fits_ =
        std::cmp_less_equal(value.count(), kMax) && std::cmp_greater_equal(value.count(), -kMax);
    if (fits_) value_ = value;
  }

  [[nodiscard]] constexpr bool fits() const { return fits_; }
  /// Returns the duration, or zero if it does not fit.
  [[nodiscard]] constexpr Nanoseconds value() const { return value_; }

 private:
  Nanoseconds value_{0};
  bool fits_ = true;
};

}  // namespace sluice::sink

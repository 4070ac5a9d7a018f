// SPDX-License-Identifier: Apache-2.0
#pragma once

// A duration as a parameter of the option setters.
//
// Threading: a value.

#include <chrono>
#include <cstdint>
#include <utility>

namespace sluice::sink {

/// Accepts any integral duration of std::chrono and detects overflow: a duration of more than 292
/// years does not fit into 64-bit nanoseconds, where the conversion of std::chrono would turn 600
/// years into 15. Setters refuse such values.
class TimeSpan {
 public:
  using Nanoseconds = std::chrono::nanoseconds;

  constexpr TimeSpan() = default;
  /// Implicit, like the conversions of std::chrono.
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
  /// Zero if the duration does not fit.
  [[nodiscard]] constexpr Nanoseconds value() const { return value_; }

 private:
  Nanoseconds value_{0};
  bool fits_ = true;
};

}  // namespace sluice::sink

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Shares one budget among all streams, for the messages that are delivered but not yet written to
// their connections. Unacknowledged messages that have been written take no memory, and do not
// count.
//
// A stream may hold a share of what is still free, so streams that read slowly always leave room
// for others. A stream that holds nothing gets one message of any size while the budget is not used
// up, so the budget can be exceeded by one message. Small messages have a further reserve, so that
// they need not wait while slow streams hold large ones.
//
// Threading: one thread.

#include <algorithm>
#include <cstddef>

namespace sluice::core {

/// A stream reports its written bytes once it has this many, to save wake-ups of the engine. Below
/// this amount, a stream therefore counts as holding nothing.
inline constexpr std::size_t kReportedBytesMin = 32u << 10;

class StreamBudget {
 public:
  explicit StreamBudget(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Whether a stream that holds `held` bytes may get a message of `bytes` bytes.
  [[nodiscard]] bool Admits(std::size_t held, std::size_t bytes) const {
    if (held >= kReportedBytesMin) return held + bytes <= share_;
    return used_ < bytes_max_ + (bytes <= kReportedBytesMin ? bytes_max_ / 4 : 0);
  }

  /// Changes what a stream holds.
  void Set(std::size_t* held, std::size_t bytes) {
    if (*held >= kReportedBytesMin) {
      used_ -= *held;
      --holders_;
    }
    *held = bytes;
    if (bytes >= kReportedBytesMin) {
      used_ += bytes;
      ++holders_;
    }
    share_ = (bytes_max_ - std::min(used_, bytes_max_)) / (kSharesMin + holders_);
  }

  [[nodiscard]] bool is_nearly_full() const { return used_ >= bytes_max_ - bytes_max_ / 8; }

 private:
  static constexpr std::size_t kSharesMin = 8;

  std::size_t bytes_max_;
  std::size_t used_ = 0;
  std::size_t holders_ = 0;
  std::size_t share_ = bytes_max_ / kSharesMin;
};

}  // namespace sluice::core

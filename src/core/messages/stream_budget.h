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
// The streams of one client stop getting messages once they hold half of the budget together, so
// that one slow client cannot delay the others. Small messages have a reserve here too.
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

  /// Whether a stream that holds `held` bytes may get a message of `bytes` bytes. All streams of
  /// its client hold `client_held` bytes.
  [[nodiscard]] bool Admits(std::size_t held, std::size_t client_held, std::size_t bytes) const {
    if (held < kReportedBytesMin && bytes <= kReportedBytesMin)
      return used_ < bytes_max_ + bytes_max_ / 4 && !IsNearlyAll(client_held);
    if (IsAtClientLimit(client_held)) return false;
    return held < kReportedBytesMin ? used_ < bytes_max_ : held + bytes <= share_;
  }

  /// Changes what a stream holds, and with it the sum of its client.
  void Set(std::size_t* held, std::size_t* client_held, std::size_t bytes) {
    if (*held >= kReportedBytesMin) {
      used_ -= *held;
      *client_held -= *held;
      --holders_;
    }
    *held = bytes;
    if (bytes >= kReportedBytesMin) {
      used_ += bytes;
      *client_held += bytes;
      ++holders_;
    }
    share_ = (bytes_max_ - std::min(used_, bytes_max_)) / (kSharesMin + holders_);
  }

  /// Whether streams may have to wait for the memory that a client holds.
  [[nodiscard]] bool IsShort(std::size_t client_held) const {
    return IsNearlyAll(used_) || IsAtClientLimit(client_held);
  }

 private:
  static constexpr std::size_t kSharesMin = 8;

  bool IsNearlyAll(std::size_t bytes) const { return bytes >= bytes_max_ - bytes_max_ / 8; }
  bool IsAtClientLimit(std::size_t bytes) const { return bytes >= bytes_max_ / 2; }

  std::size_t bytes_max_;
  std::size_t used_ = 0;
  std::size_t holders_ = 0;
  std::size_t share_ = bytes_max_ / kSharesMin;
};

}  // namespace sluice::core

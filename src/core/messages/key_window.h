// SPDX-License-Identifier: Apache-2.0
#pragma once

// Limits how many messages of an ordering key may be unacknowledged after a failure. This limit is
// called the window. When a message fails, all later messages of its key are redelivered. So a key
// that failed continues with a few messages at a time, and gets more as they are acknowledged. This
// keeps redeliveries a small part of all deliveries, however often messages fail.
//
// Threading: one thread. The class does no I/O and reads no clock.

#include <cstddef>
#include <cstdint>

namespace sluice::core {

class KeyWindow {
 public:
  /// The size of the window after the first failure.
  static constexpr std::uint32_t kAfterFailure = 10;
  /// When the window grows to this size, the key is no longer limited.
  static constexpr std::uint32_t kWidest = 1000;
  /// The number of messages that must be done before the window grows by one.
  static constexpr std::uint32_t kDoneForOneMore = 8;

  [[nodiscard]] bool HasRoom(std::size_t outstanding) const {
    return size_ == 0 || outstanding < size_;
  }
  /// Returns whether the key is currently limited.
  [[nodiscard]] bool is_narrow() const { return size_ != 0; }

  void OnDone();
  /// Narrows the window after a failed delivery. Failures of messages that were outstanding
  /// together count as one failure. To detect this case, the function needs `lease`, the serial
  /// number of the failed lease, and `next`, the number that the next lease will get.
  void OnFailure(std::uint64_t lease, std::uint64_t next);
  /// Call this when the failing message has been forwarded to the dead letter topic. If the key is
  /// limited, its window grows to at least kAfterFailure.
  void OnGivenUp();

 private:
  std::uint32_t size_ = 0;         // zero means no limit
  std::uint32_t done_ = 0;         // the messages done since the window last grew or shrank
  std::uint64_t counts_from_ = 0;  // failures of earlier leases are ignored
};

}  // namespace sluice::core

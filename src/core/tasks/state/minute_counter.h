// SPDX-License-Identifier: Apache-2.0
#pragma once

// Counts events of the last sixty seconds, with a resolution of a second.
//
// Threading: one thread.

#include <array>
#include <cstdint>

#include "sluice/time.h"

namespace sluice::core {

class MinuteCounter {
 public:
  void Add(Time now);
  [[nodiscard]] std::uint64_t Count(Time now) const;

 private:
  static constexpr std::int64_t kSlots = 60;

  // The count for second s is in slots_[s % kSlots]. The array covers the last kSlots seconds up
  // to latest_.
  std::array<std::uint32_t, kSlots> slots_{};
  std::int64_t latest_ = 0;
};

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Counts how many of a queue's recently lost tasks were redriven, so that the console need not
// report them as undelivered. A task is lost when it expires or exhausts its attempts. Like the
// console's count of losses, this count covers only the current process, and starts over after
// kLossMemory without a loss.
//
// Threading: one thread. Failure: none.

#include <cstdint>

#include "core/removal.h"
#include "sluice/time.h"

namespace sluice::core {

class RedriveCount {
 public:
  /// The queue has lost a task.
  void Lost(Time now) {
    if (last_loss_ <= now - kLossMemory) {
      first_loss_ = now;
      count_ = 0;
    }
    last_loss_ = now;
  }

  /// A task that was lost at `end_time` is back in the queue.
  void Redriven(Time end_time) {
    if (end_time >= first_loss_) ++count_;
  }

  [[nodiscard]] std::uint64_t count() const { return count_; }

 private:
  Time first_loss_ = absl::InfiniteFuture();
  Time last_loss_ = absl::InfinitePast();
  std::uint64_t count_ = 0;
};

}  // namespace sluice::core

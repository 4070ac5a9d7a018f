// SPDX-License-Identifier: Apache-2.0
#pragma once

// Counts how many of a queue's recent losses were redriven, so that the console need not report
// them as undelivered. It covers the same period as the losses: those of this process, since the
// last gap of kLossMemory between two of them.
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

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The delay after a failure of a message, which doubles with each attempt. A subscription without a
// dead letter policy counts no attempts, so the failures in this process are counted instead.
//
// Threading: any thread.

#include <mutex>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "sluice/consumer/message.h"
#include "sluice/time.h"

namespace sluice::consumer {

class RetryBackoff {
 public:
  /// `delay_max`: the longest delay that the receiver supports.
  explicit RetryBackoff(Duration delay_max);

  /// Counts a failure, and returns the delay after it. `first`: that after the first failure.
  [[nodiscard]] Duration AfterFailure(const Message& message, Duration first);

 private:
  int CountFailure(const std::string& message_id);

  const Duration delay_max_;
  std::mutex mutex_;  // guards the rest
  // Failures by message id. When the recent ones are full, they replace the older ones.
  absl::flat_hash_map<std::string, int> recent_;
  absl::flat_hash_map<std::string, int> older_;
};

}  // namespace sluice::consumer

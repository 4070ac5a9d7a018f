// SPDX-License-Identifier: Apache-2.0
#pragma once

// The backoff of a failed message, which doubles with each attempt. A subscription without a
// dead letter policy counts no attempts, so the failures in this process are counted instead.
//
// Threading: any thread.

#include <string>

#include "absl/container/flat_hash_map.h"
#include "sluice/consumer/message.h"
#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::consumer {

class RetryBackoff {
 public:
  /// `delay_max`: the longest delay that the receiver supports.
  explicit RetryBackoff(Duration delay_max);

  /// Counts a failure, and returns the backoff. `first` is the backoff after one failure.
  [[nodiscard]] Duration AfterFailure(const Message& message, Duration first);

 private:
  int CountFailure(const std::string& message_id);

  const Duration delay_max_;
  env::Mutex mutex_;
  // Failures by message id. When `recent_` is full, it replaces `older_`.
  absl::flat_hash_map<std::string, int> recent_ ABSL_GUARDED_BY(mutex_);
  absl::flat_hash_map<std::string, int> older_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::consumer

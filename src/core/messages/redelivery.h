// SPDX-License-Identifier: Apache-2.0
#pragma once

// Computes the delay between a failed delivery of a message and the next attempt.
//
// Threading: any thread may call the function.

#include <cstdint>
#include <optional>

#include "sluice/time.h"

namespace sluice::core {

struct MessageRetryPolicy {
  Duration minimum_backoff = absl::Seconds(10);
  Duration maximum_backoff = absl::Seconds(600);
  friend bool operator==(const MessageRetryPolicy&, const MessageRetryPolicy&) = default;
};

/// Returns the delay after `failures` consecutive failures. The delay starts at the policy's
/// minimum and doubles up to its maximum, without jitter. If the minimum is zero, the first retry
/// has no delay and the second retry waits 100 ms. Without a policy, the delay is always zero.
/// Requires: failures >= 1.
[[nodiscard]] Duration RedeliveryDelay(const std::optional<MessageRetryPolicy>& policy,
                                       std::int32_t failures);

}  // namespace sluice::core

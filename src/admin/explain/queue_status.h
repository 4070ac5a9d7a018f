// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sums up in one word whether a queue or subscription needs attention now. The status is derived
// from statistics that exist only in memory, so after a restart a queue looks healthy until its
// next attempts.
//
// Threading: the functions are pure, so any thread may call them.

#include <cstdint>
#include <string_view>

#include "core/messages/explain_types.h"
#include "core/tasks/model.h"
#include "core/tasks/types.h"
#include "sluice/time.h"

namespace sluice::admin {

/// How long a failure affects the status of an empty queue.
inline constexpr Duration kFailureCountsFor = absl::Minutes(5);
/// How long a failure affects the status of a queue that has tasks. The value is twice the default
/// maximum backoff, because those tasks may all be waiting for a retry.
inline constexpr Duration kFailureCountsWithTasksFor = absl::Hours(2);
/// These limits keep a few bad tasks from making a queue look unhealthy. Recent failures do not
/// affect the status of an empty queue if at most kFewExhaustedMax tasks exhausted their retries,
/// and at least kSuccessesPerExhaustedMin times as many succeeded.
inline constexpr std::uint64_t kFewExhaustedMax = 100;
inline constexpr std::uint64_t kSuccessesPerExhaustedMin = 10;

/// The values are ordered from most to least urgent, except that kStalled is as urgent as kFailing,
/// and kNoTopic as kThrottled. Do not renumber them, because shards that run different releases
/// exchange the numbers.
enum class QueueStatus : std::uint8_t {
  kFailing,
  kThrottled,
  kPaused,
  kHealthy,
  kStalled,
  kNoTopic
};

[[nodiscard]] QueueStatus StatusOfQueue(core::QueueState state, const core::QueueStats& stats,
                                        Time now);
/// Subscriptions have the statuses of queues, except for kStalled, and also kNoTopic.
[[nodiscard]] QueueStatus StatusOfSubscription(const core::SubscriptionTroubles& troubles);
/// Whether throttling has lowered the rate of the queue or of all its active keys, even if this
/// delays no task at present.
[[nodiscard]] bool IsThrottled(const core::QueueStats& stats);

/// Returns the name that responses use for the status, such as `HEALTHY`.
[[nodiscard]] std::string_view NameOf(QueueStatus status);

}  // namespace sluice::admin

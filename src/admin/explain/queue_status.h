// SPDX-License-Identifier: Apache-2.0
#pragma once

// Whether a queue needs attention now, in one word. It follows
// from statistics that are in memory, so a restart makes a queue healthy until its next attempts.
//
// Pure functions; any thread.

#include <cstdint>
#include <string_view>

#include "core/tasks/model.h"
#include "core/tasks/types.h"
#include "sluice/time.h"

namespace sluice::admin {

/// How long a failure affects the status of an empty queue.
inline constexpr Duration kFailureCountsFor = absl::Minutes(5);
/// The same for a queue with tasks, which may be in backoff: twice the longest by default.
inline constexpr Duration kFailureCountsWithTasksFor = absl::Hours(2);
/// An empty queue is not failing if at most this many tasks were exhausted, and at least
/// kSuccessesPerExhaustedMin times as many succeeded.
inline constexpr std::uint64_t kFewExhaustedMax = 100;
inline constexpr std::uint64_t kSuccessesPerExhaustedMin = 10;

/// In the order of their need for attention, except that kStalled ranks with kFailing. Shards of
/// different releases exchange these numbers.
enum class QueueStatus : std::uint8_t { kFailing, kThrottled, kPaused, kHealthy, kStalled };

[[nodiscard]] QueueStatus StatusOfQueue(core::QueueState state, const core::QueueStats& stats,
                                        Time now);
/// Whether the rate is lowered, even if this delays nothing at present.
[[nodiscard]] bool IsThrottled(const core::QueueStats& stats);

/// Such as `HEALTHY`.
[[nodiscard]] std::string_view NameOf(QueueStatus status);

}  // namespace sluice::admin

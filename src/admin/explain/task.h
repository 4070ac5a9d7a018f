// SPDX-License-Identifier: Apache-2.0
#pragma once

// Explains why a task has not run yet: its counters and all reasons why it waits, each as a code
// and as a sentence, and its failed attempts.
//
// Pure functions; any thread.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/explain/response.h"
#include "base/names.h"
#include "core/tasks/types.h"
#include "responses/tasks.h"
#include "sluice/time.h"

namespace sluice::admin {

/// A response that equals the one before it is shown only for this many of the latest attempts.
inline constexpr std::size_t kRepeatedResponsesShownMax = 10;

inline constexpr std::string_view kThrottleAdvice =
    "the setting dispatch.throttle turns throttling off (--dispatch-throttle=false)";

inline constexpr std::string_view kDeliveriesAreHeld =
    "deliveries are held until the server is started without --hold-deliveries, or, during a "
    "hand-over, until the next owner takes over";

enum class TaskState : std::uint8_t {
  kScheduled,  // its first attempt is due in the future
  kDue,        // waits for its first attempt
  kRetrying,   // waits for another attempt
  kInFlight,
  kCompleted,
};
inline constexpr std::string_view kTaskStates = "SCHEDULED|DUE|RETRYING|IN_FLIGHT|COMPLETED";
/// By the record alone. An attempt that a crash interrupted counts as in flight until the next one.
[[nodiscard]] TaskState StateOf(const core::Task& task, Time now);

[[nodiscard]] responses::Task TaskResponse(const TaskName& name,
                                           const core::Explanation& explanation, Time now,
                                           ResponseAccess responses = ResponseAccess::kDenied);

/// The failed attempts of a task, with their responses.
[[nodiscard]] std::vector<responses::FailedAttempt> FailedAttemptsOf(
    const std::vector<core::PastAttempt>& past, ResponseAccess responses);

[[nodiscard]] responses::Reason MakeReason(std::string_view code, std::string text,
                                           const std::optional<Time>& until = std::nullopt);

/// The reason's code in responses, such as `BACKOFF`.
[[nodiscard]] std::string_view NameOf(core::Wait::Reason reason);

/// `2030-01-31T10:00:00Z (in 5m10s)`
[[nodiscard]] std::string TimeAndDelay(const std::optional<Time>& until, Time now);

/// One reason as a sentence; `queue` is the queue's full name. The reasons of a key need `key`.
[[nodiscard]] std::string DescribeWait(const core::Wait& wait, const std::string& queue, Time now,
                                       const core::KeyStatus& key = {});

/// `3 attempts have been open for 12s on average`
[[nodiscard]] std::string DescribeOpenAttempts(std::int32_t count, Duration age);

}  // namespace sluice::admin

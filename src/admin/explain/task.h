// SPDX-License-Identifier: Apache-2.0
#pragma once

// Explains why a task has not run yet. The explanation has the task's counters, its failed
// attempts, and every reason why it is waiting, both as a code and as a sentence.
//
// Threading: the functions are pure, so any thread may call them.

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

/// The number of most recent attempts whose response is always shown in full. If an older attempt
/// got the same response as the attempt before it, the response is left out and the attempt is
/// marked with `same_response`.
inline constexpr std::size_t kRepeatedResponsesShownMax = 10;

inline constexpr std::string_view kThrottleAdvice =
    "to turn throttling off, set dispatch.throttle to false (--dispatch-throttle=false)";

inline constexpr std::string_view kStoppedForDisk =
    "nothing is sent, because the server's disk has hardly any space left to record it; add "
    "disk space, or delete a large queue or subscription";
inline constexpr std::string_view kDeliveriesAreHeld =
    "deliveries are held; restart the server without --hold-deliveries or, if the cluster is "
    "changing its owner, wait until the next owner takes over";

enum class TaskState : std::uint8_t {
  kScheduled,  // The first attempt is due in the future.
  kDue,        // The first attempt is due, but has not started.
  kRetrying,   // The task is waiting for another attempt.
  kInFlight,
  kCompleted,
};
inline constexpr std::string_view kTaskStates = "SCHEDULED|DUE|RETRYING|IN_FLIGHT|COMPLETED";
/// Derives the state from the task's stored record alone. The record shows only that an attempt has
/// started and has no result, so an attempt that a crash interrupted counts as in flight until the
/// next attempt.
[[nodiscard]] TaskState StateOf(const core::Task& task, Time now);

[[nodiscard]] responses::Task TaskResponse(const TaskName& name,
                                           const core::Explanation& explanation, Time now,
                                           ResponseAccess responses = ResponseAccess::kDenied);

/// Returns the failed attempts of a task, with their responses.
[[nodiscard]] std::vector<responses::FailedAttempt> FailedAttemptsOf(
    const std::vector<core::PastAttempt>& past, ResponseAccess responses);

/// Returns where the last of these attempts was sent, if that is known.
[[nodiscard]] std::optional<std::string> LastUrlOf(const std::vector<core::PastAttempt>& past);

[[nodiscard]] responses::Reason MakeReason(std::string_view code, std::string text,
                                           const std::optional<Time>& until = std::nullopt);

/// Returns one reason with its code, its sentence and its short form. `queue` is the queue's full
/// name. `key` is needed only for reasons that concern a key.
[[nodiscard]] responses::Reason ReasonOf(const core::Wait& wait, const std::string& queue, Time now,
                                         const core::KeyStatus& key = {});

/// Returns the code that responses use for the reason, such as `BACKOFF`.
[[nodiscard]] std::string_view NameOf(core::Wait::Reason reason);

/// Formats a time and how far away it is, such as `2030-01-31T10:00:00Z (in 5m10s)`.
[[nodiscard]] std::string TimeAndDelay(const std::optional<Time>& until, Time now);

/// Describes one reason in a sentence. `queue` is the queue's full name. `key` is needed only for
/// reasons that concern a key.
[[nodiscard]] std::string DescribeWait(const core::Wait& wait, const std::string& queue, Time now,
                                       const core::KeyStatus& key = {});

/// Returns a phrase such as `3 attempts have been open for 12s on average`.
[[nodiscard]] std::string DescribeOpenAttempts(std::int32_t count, Duration age);

/// Returns the `webhook-id` header with which the task was created, if it has one.
[[nodiscard]] std::optional<std::string> OwnWebhookIdOf(const core::TaskBody& task);

}  // namespace sluice::admin

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Explains why a task has not run yet: its counters and all reasons why it waits, each as a code
// and as a sentence.
//
// Pure functions; any thread.

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "base/names.h"
#include "core/tasks/types.h"
#include "sluice/time.h"

namespace sluice::admin {

[[nodiscard]] nlohmann::json ExplanationToJson(const TaskName& name,
                                               const core::Explanation& explanation, Time now);

/// A failed attempt with its status and latency.
[[nodiscard]] nlohmann::json PastAttemptToJson(const core::PastAttempt& attempt);

/// The reason's code in responses, such as `BACKOFF`.
[[nodiscard]] std::string_view NameOf(core::Wait::Reason reason);

/// `2030-01-31T10:00:00Z (in 5m10s)`
[[nodiscard]] std::string TimeAndDelay(const std::optional<Time>& until, Time now);

/// One reason as a sentence; `queue` is the queue's full name.
[[nodiscard]] std::string DescribeWait(const core::Wait& wait, const std::string& queue, Time now);

}  // namespace sluice::admin

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Explains why a queue is not sending tasks. The explanation has the queue's status and statistics,
// its last failure, and the reasons why its next task is waiting.
//
// Threading, ownership and failure: the rules in steps.h apply.

#include <cstdint>
#include <string_view>

#include "admin/explain/response.h"
#include "admin/steps.h"
#include "base/names.h"
#include "responses/tasks.h"
#include "sluice/time.h"

namespace sluice::admin {

/// kFullWithHolders also names the resources that take the most space, which may belong to others.
enum class DiskState : std::uint8_t { kHasRoom, kFull, kFullWithHolders };

AsyncResponse ExplainQueue(Steps& steps, QueueName name,
                           ResponseAccess responses = ResponseAccess::kDenied,
                           DiskState disk = DiskState::kHasRoom, HeaderLines header_lines = {});

/// Describes a queue. If the queue publishes its events to a topic that does not exist, pass that
/// topic's name as `missing_events_topic`, and the result has a warning about it. Only ExplainQueue
/// looks the topic up, so the rows of lists lack this warning.
[[nodiscard]] responses::Queue QueueResponse(const core::Queue& queue,
                                             const core::QueueStats& stats, Time now,
                                             ResponseAccess responses = ResponseAccess::kDenied,
                                             std::string_view missing_events_topic = {});

}  // namespace sluice::admin

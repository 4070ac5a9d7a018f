// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the sinks and the server agree on to keep the order of each key, in addition to Google's
// API. docs/adr/0036-a-sink-sends-ordered-batches.md has the reasons. The sink for
// Apache Flink has the same constants in TaskBatch.java and TasksClient.java.
//
// Constants and pure functions; any thread.

#include <string_view>

namespace sluice {

/// A BatchCreateTasks whose `request_id` begins with this is an ordered batch. It has the effect of
/// creating its tasks one at a time, and ends at the first failure other than ALREADY_EXISTS. The
/// tasks after that one fail with ABORTED. If nothing follows the prefix, the server does not
/// remember the call.
///
/// The colon is invalid in any other id, so a server that lacks ordered batches refuses the call.
inline constexpr std::string_view kOrderedBatchPrefix = "ordered:";

[[nodiscard]] constexpr bool IsOrderedBatch(std::string_view request_id) {
  return request_id.starts_with(kOrderedBatchPrefix);
}

/// A GetQueue whose `read_mask` is exactly this path asks whether the queue is ordered. Anyone who
/// may create tasks may ask. Without cloudtasks.queues.get, the response has only the header
/// override `Sluice-Flow-Control: ordered`, or nothing.
inline constexpr std::string_view kOrderQuestionMask = "http_target.header_overrides";

}  // namespace sluice

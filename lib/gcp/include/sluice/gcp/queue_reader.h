// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the settings of a Cloud Tasks queue. It calls GetQueue of google.cloud.tasks.v2beta3,
// because that API version reports how long a queue keeps the names of deleted tasks
// (`tombstone_ttl`). An exactly-once sink relies on these names to reject duplicates.
//
// Threading: any thread may call ReadQueue, except the ChannelPool's own thread, because the call
// blocks.
// Failure: errors from the service or from gRPC are returned unchanged.

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sluice/gcp/channel_pool.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::gcp {

/// The fields of a queue that the sinks need.
struct QueueInfo {
  /// How long the queue keeps the names of deleted tasks. It is unset if the service does not
  /// report it.
  std::optional<Duration> tombstone_ttl;
  std::vector<std::pair<std::string, std::string>> header_overrides = {};
};

/// Reads the queue with the full name `queue` (projects/P/locations/L/queues/Q), without retries.
/// If `field` is not empty, only the field with that path is read.
/// Requires: the caller has the permission cloudtasks.queues.get.
/// Errors: any error of the call; DEADLINE_EXCEEDED after `timeout`.
StatusOr<QueueInfo> ReadQueue(ChannelPool& pool, std::string_view queue, Duration timeout,
                              std::string_view field = {});

}  // namespace sluice::gcp

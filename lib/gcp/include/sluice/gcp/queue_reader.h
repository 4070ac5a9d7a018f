// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads a queue with GetQueue of google.cloud.tasks.v2beta3, the API version that reports how long
// a queue keeps the names of deleted tasks (`tombstone_ttl`).
//
// Threading: any thread; the call blocks.
// Failure: the status of the service or of gRPC.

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
  std::optional<Duration> tombstone_ttl;  // unset when the service does not report it
  std::vector<std::pair<std::string, std::string>> header_overrides = {};
};
using QueueFacts = QueueInfo;  // its name in earlier releases

/// Requires the permission cloudtasks.queues.get. Errors: those of the call, DEADLINE_EXCEEDED
/// after `timeout`.
StatusOr<QueueInfo> ReadQueue(ChannelPool& pool, std::string_view queue, Duration timeout);

}  // namespace sluice::gcp

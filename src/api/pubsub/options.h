// SPDX-License-Identifier: Apache-2.0
#pragma once

// Options of the Pub/Sub API. See core::MessageLimits for the limits of the state machine.

#include <cstddef>

#include "base/compatibility.h"
#include "sluice/time.h"

namespace sluice::api {

/// The total size of the messages of one publish.
inline constexpr std::size_t kPublishBytesDefault = 10'485'760;

struct PubsubOptions {
  /// The status of a failed acknowledgement with exactly-once delivery: INVALID_ARGUMENT as in
  /// Google's service, or FAILED_PRECONDITION. The error details are the same
  /// (docs/reference/pubsub.md).
  bool is_ack_failure_invalid_argument = false;
  /// Whether ModifyAckDeadline rejects 1 to 9 seconds.
  bool is_modack_range_strict = false;
  /// Whether the settings of export and ingestion are stored instead of refused. They are inactive.
  bool accepts_exports = false;
  /// The longest time that a pull waits for its first message.
  Duration pull_wait = absl::Seconds(5);
  std::size_t publish_bytes_max = kPublishBytesDefault;
  Compatibility compatibility;
};

}  // namespace sluice::api

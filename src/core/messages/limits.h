// SPDX-License-Identifier: Apache-2.0
#pragma once

// Limits of the messaging machine, from the settings of the server. Values only.

#include <cstddef>
#include <cstdint>

#include "base/compatibility.h"
#include "core/messages/push_window.h"
#include "sluice/time.h"

namespace sluice::core {

struct MessageLimits {
  std::size_t topics_max = 10'000;
  std::size_t subscriptions_max = 10'000;
  std::size_t snapshots_max = 5'000;
  std::size_t schemas_max = 10'000;
  /// Leased and waiting messages of one subscription. At the limit no fresh message is delivered.
  std::size_t held_max = 100'000;
  /// Caps the unacknowledged messages that a stream may request; zero: no cap.
  std::int64_t outstanding_per_stream_max = 0;
  /// An older stream is ended with UNAVAILABLE. Its client reconnects, which moves load to servers
  /// that were added. Zero: never.
  Duration stream_life = absl::ZeroDuration();
  /// Bytes delivered to a stream that are not yet written to its connection. At the limit it gets
  /// no more messages.
  std::size_t unwritten_bytes_max = 8u << 20;
  /// Of the messages in one response to a pull, or on a stream. With their ack ids and the framing
  /// of their attributes, 1,000 messages then stay below the 4 MiB that gRPC clients accept by
  /// default.
  std::size_t pull_bytes_max = 3u << 20;
  std::size_t stream_bytes_max = 3u << 20;
  std::size_t stream_messages_max = 1'000;
  /// For topics without a retention of their own; zero: none.
  Duration topic_retention_default = absl::ZeroDuration();
  /// Caps the retentions of topics and subscriptions.
  Duration retention_max = absl::Hours(24 * 31);
  Duration snapshot_life = absl::Hours(24 * 7);
  Compatibility compatibility;
  PushWindowOptions push;
  /// Open push requests of all subscriptions together. The sender must have room for as many.
  std::size_t pushes_max = 10'000;
  std::size_t push_bytes_max = 256u << 20;  // of their bodies
  /// Failed pushes that are kept for explanations, with their responses.
  std::size_t push_failures_per_subscription_max = 100;
  std::size_t push_failure_bytes_max = 16u << 20;
  /// Recent messages of the topics that MessageMachine::Tail follows: of one topic, and of all.
  std::size_t tail_bytes_per_topic_max = 8u << 20;
  std::size_t tail_bytes_max = 32u << 20;
  /// How often retention, expiration and unneeded messages are checked.
  Duration maintenance_interval = absl::Seconds(5);
  /// The caller advances the machine more often than this. After a longer step of time the process
  /// must have been suspended: leases are extended by that step, so that acknowledgements sent
  /// meanwhile arrive before their end. Infinite when a test sets the time.
  Duration pause_min = absl::InfiniteDuration();
};

}  // namespace sluice::core

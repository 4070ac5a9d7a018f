// SPDX-License-Identifier: Apache-2.0
#pragma once

// Defines the limits of the messaging machine, which come from the server's settings.

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/compatibility.h"
#include "core/messages/push_window.h"
#include "sluice/time.h"

namespace sluice::core {

/// Which subscriptions a full disk stops. Acknowledgements free space, and failures only take it.
enum class DiskStop : std::uint8_t {
  kNone,
  kFailing,  // a subscription pauses after kFailuresOnFullDiskMax more failures than successes
  kAll,
};
inline constexpr std::int64_t kFailuresOnFullDiskMax = 100;

struct MessageLimits {
  std::size_t topics_max = 10'000;
  std::size_t subscriptions_max = 10'000;
  std::size_t snapshots_max = 5'000;
  std::size_t schemas_max = 10'000;
  /// The most messages that one subscription may have leased or waiting. At this limit, it delivers
  /// only those messages, and reads no further in its topic.
  std::size_t held_max = 100'000;
  /// The most unacknowledged messages that a stream may have, even if its client asks for more.
  /// Zero means no limit.
  std::int64_t outstanding_per_stream_max = 0;
  /// The age at which a stream is ended with UNAVAILABLE. Its client then reconnects, which moves
  /// load to newly added servers. Zero means that streams have no maximum age.
  Duration stream_life = absl::ZeroDuration();
  /// The most bytes that may be delivered to a stream but not yet written to its connection. At
  /// this limit, the stream gets no more messages.
  std::size_t unwritten_bytes_max = 8u << 20;
  /// The same for all streams together (stream_budget.h).
  std::size_t all_unwritten_bytes_max = 512u << 20;
  /// The most bytes of messages in one response to a pull, and in one response on a stream. Even
  /// with their acknowledgement ids and the framing of their attributes, 1,000 messages then stay
  /// below the 4 MiB that gRPC clients accept by default.
  std::size_t pull_bytes_max = 3u << 20;
  std::size_t stream_bytes_max = 3u << 20;
  std::size_t stream_messages_max = 1'000;
  /// The retention of topics that do not set their own. Zero means that they have no retention.
  Duration topic_retention_default = absl::ZeroDuration();
  /// The upper limit for the retention of any topic or subscription.
  Duration retention_max = absl::Hours(24 * 31);
  Duration snapshot_life = absl::Hours(24 * 7);
  Compatibility compatibility;
  /// Tells from SubscriptionConfig::shown whether an ordered subscription leases only one message
  /// of a key at a time. The choice is a label, which the machine cannot decode. It has no field in
  /// the subscription's record, because an older node of a cluster would drop that field.
  bool (*is_one_at_a_time)(std::string_view shown) = [](std::string_view) { return false; };
  PushWindowOptions push;
  /// The most push requests that all subscriptions together may have in flight. The component that
  /// sends them must have room for this many.
  std::size_t pushes_max = 10'000;
  std::size_t push_bytes_max = 256u << 20;  // the limit on the total size of their bodies
  /// Failed pushes are kept with their responses, so that operators can inspect them. These two
  /// fields limit their number and size. The limit on bytes applies to all subscriptions together.
  std::size_t push_failures_per_subscription_max = 100;
  std::size_t push_failure_bytes_max = 16u << 20;
  /// Recent messages are kept in memory while somebody watches a topic (MessageMachine::Tail).
  /// These two fields limit their size, for each topic and for all topics together.
  std::size_t tail_bytes_per_topic_max = 8u << 20;
  std::size_t tail_bytes_max = 32u << 20;
  /// How often the machine checks for expired messages and resources, and gives up the disk space
  /// of unneeded messages.
  Duration maintenance_interval = absl::Seconds(5);
  /// If at least this much time passes between two calls, the machine assumes that the process was
  /// suspended, because the engine normally calls it more often. Leases are then extended by the
  /// gap, so that acknowledgements that were sent meanwhile still arrive in time. The value is
  /// infinite when a test controls the clock.
  Duration pause_min = absl::InfiniteDuration();
};

}  // namespace sluice::core

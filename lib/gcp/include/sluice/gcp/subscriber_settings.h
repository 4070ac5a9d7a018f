// SPDX-License-Identifier: Apache-2.0
#pragma once

// How a subscriber receives messages. Threading: values.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "sluice/gcp/delivery.h"
#include "sluice/time.h"

namespace sluice::gcp {

/// Settings of a Subscriber.
struct SubscriberSettings {
  std::string subscription;  // projects/P/subscriptions/S
  /// Duration of a lease, 10 s to 10 min. The messages of a process that died are redelivered after
  /// at most this time.
  Duration lease = absl::Seconds(60);
  /// The lease of a message that is held for longer is no longer extended.
  Duration held_max = absl::Hours(1);
  std::int64_t messages_max = 1000;
  std::int64_t bytes_max = std::int64_t{100} << 20;
  /// Messages that are returned with a delay, at the same time.
  std::size_t delayed_max = 10'000;
  /// An idle stream sends a request without content after this time, since services end streams
  /// whose client was silent for a minute.
  Duration heartbeat = absl::Seconds(30);
  /// Receives a warning when the stream cannot be opened; once for each series of failures.
  std::function<void(std::string_view)> warn;
  /// Called when `Take` may have messages, and when `status` or `properties` has changed.
  std::function<void()> on_change;
  /// The first limit below `messages_max`; see Subscriber::SetFlow. Unset: there is none.
  std::optional<FlowLimit> flow = std::nullopt;
  /// Called when leases have expired; `Holds` tells which. If it is set, a redelivery of such a
  /// message is handed out again, and with exactly-once delivery a message is handed out only after
  /// the service has confirmed its lease.
  std::function<void()> on_expiry = {};
};

}  // namespace sluice::gcp

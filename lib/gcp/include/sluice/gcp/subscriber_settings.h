// SPDX-License-Identifier: Apache-2.0
#pragma once

// The settings of a Subscriber. A subscriber has a lease on each message that it holds: the
// exclusive, expiring right to process the message. subscriber.h explains how it extends leases and
// limits the number of held messages.
//
// Threading: the settings are a plain value. Their callbacks run on the background thread of the
// subscriber's ChannelPool.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "sluice/gcp/delivery.h"
#include "sluice/time.h"

namespace sluice::gcp {

struct SubscriberSettings {
  /// The full name of the subscription: projects/P/subscriptions/S.
  std::string subscription;
  /// The duration of a lease, from 10 s to 10 min. If the process dies, its messages are
  /// redelivered after at most this time.
  Duration lease = absl::Seconds(60);
  /// How long the subscriber keeps extending the lease of a message that you have neither
  /// acknowledged nor returned.
  Duration held_max = absl::Hours(1);
  std::int64_t messages_max = 1000;
  std::int64_t bytes_max = std::int64_t{100} << 20;
  /// The maximum number of messages that can wait for a delayed redelivery at the same time.
  std::size_t delayed_max = 10'000;
  /// The interval at which the subscriber sends an empty request on its stream. Services end a
  /// stream whose client has been silent for a minute.
  Duration heartbeat = absl::Seconds(30);
  /// Receives a warning when the stream cannot be opened. A single failure is not reported.
  /// While the failures continue, it is called for each new cause, and repeated once a minute.
  std::function<void(std::string_view)> warn;
  /// Called when `Take` may have messages, and when `status` or `properties` has changed.
  std::function<void()> on_change;
  /// The initial value of an adjustable message limit below `messages_max`. Set it if you want to
  /// call Subscriber::SetFlow or SuspendKey. If it is unset, the limit is always `messages_max`.
  std::optional<FlowLimit> flow = std::nullopt;
  /// Called when leases have expired. Use Subscriber::Holds to find the affected messages.
  ///
  /// Setting this callback has two more effects. If a message is redelivered after its lease
  /// expired, `Next` or `Take` hands it out again. With exactly-once delivery, a message is handed
  /// out only after the service has confirmed its lease.
  std::function<void()> on_expiry = {};
};

}  // namespace sluice::gcp

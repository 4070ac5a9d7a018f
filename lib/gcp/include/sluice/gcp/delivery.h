// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a subscriber receives. Threading: values.

#include <google/pubsub/v1/pubsub.pb.h>

#include <cstdint>
#include <string>

namespace sluice::gcp {

struct Delivery {
  std::uint64_t lease = 0;  // identifies it for its subscriber
  google::pubsub::v1::PubsubMessage message;
  int attempt = 0;  // delivery attempt; 0 when the subscription does not count them
};

/// The properties that the service reports on the stream. Both can change at any time.
struct SubscriptionProperties {
  bool is_exactly_once = false;
  bool is_ordered = false;
  friend bool operator==(const SubscriptionProperties&, const SubscriptionProperties&) = default;
};

/// How many messages a subscriber wants to hold at present.
struct FlowLimit {
  /// The limit of its streams. A change replaces the stream.
  std::int64_t messages = 1;
  /// With fewer messages than this, workers are idle.
  std::int64_t messages_min = 1;
  /// Held messages that count towards neither number, since they wait for their ordering key.
  std::int64_t blocked = 0;
  /// Whether the messages of earlier streams count towards the limit of a new one. Otherwise up to
  /// twice the limit is held for a while, and fewer streams are needed.
  bool is_strict = true;
  friend bool operator==(const FlowLimit&, const FlowLimit&) = default;
};

/// What happens to the later messages of a suspended ordering key when its first one is returned.
enum class LaterMessages : std::uint8_t {
  kWithdrawn,  // nothing is sent: the service redelivers them after the first
  kReturned,   // they are returned, too: the service might not redeliver the first
};

/// Identifies a message of a topic, also across topics that had the same name one after another.
[[nodiscard]] std::string IdentityOf(const google::pubsub::v1::PubsubMessage& message);

}  // namespace sluice::gcp

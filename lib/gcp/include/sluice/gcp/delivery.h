// SPDX-License-Identifier: Apache-2.0
#pragma once

// The types that a Subscriber exchanges with its caller: delivered messages, the properties of the
// subscription, and flow control limits.
//
// Threading: these are plain values.

#include <google/pubsub/v1/pubsub.pb.h>

#include <cstdint>
#include <string>

namespace sluice::gcp {

struct Delivery {
  /// The handle of this delivery. Pass it to the Subscriber that delivered the message, for example
  /// to acknowledge the message.
  std::uint64_t lease = 0;
  google::pubsub::v1::PubsubMessage message;
  /// The number of this delivery attempt, or 0 if the subscription does not count attempts.
  int attempt = 0;
};

/// The properties that the service reports on the stream. Both can change at any time.
struct SubscriptionProperties {
  bool is_exactly_once = false;
  bool is_ordered = false;
  friend bool operator==(const SubscriptionProperties&, const SubscriptionProperties&) = default;
};

/// How many messages a subscriber should hold at present. A message is held from its arrival until
/// it is acknowledged or returned to the service. Pass this to Subscriber::SetFlow to change the
/// limit.
struct FlowLimit {
  /// The number of held messages to allow, at most SubscriberSettings::messages_max. The limit of
  /// an open stream cannot change, so a new value makes the subscriber replace its stream.
  std::int64_t messages = 1;
  /// The number of messages that you need to keep all your workers busy.
  std::int64_t messages_min = 1;
  /// The number of held messages that you cannot process yet, because they wait for an earlier
  /// message of their ordering key. They count towards neither `messages` nor `messages_min`.
  std::int64_t blocked = 0;
  /// Whether messages that are still held from earlier streams count towards the limit of a new
  /// stream. If false, the subscriber may hold up to twice the limit for a while, but has to
  /// replace its stream less often.
  bool is_strict = true;
  friend bool operator==(const FlowLimit&, const FlowLimit&) = default;
};

/// Subscriber::SuspendKey holds back the later messages of an ordering key, so that they do not
/// overtake the key's first message. This enum says what happens to them when the first message is
/// returned to the service.
enum class LaterMessages : std::uint8_t {
  /// Sends nothing for the later messages, because the service redelivers them after the first.
  kWithdrawn,
  /// Returns the later messages too. Use this if the service might not redeliver the first message,
  /// such as after its last attempt.
  kReturned,
};

/// Returns a string that identifies a message within its topic. It combines the message id with the
/// publish time, so it stays unique if the topic is deleted and created again.
[[nodiscard]] std::string IdentityOf(const google::pubsub::v1::PubsubMessage& message);

}  // namespace sluice::gcp

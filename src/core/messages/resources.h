// SPDX-License-Identifier: Apache-2.0
#pragma once

// Topics, subscriptions and snapshots as the core sees them. Values only; the front has validated
// them and filled in the defaults of the API.
//
// `shown` holds fields that the core does not use, such as labels, the storage policy and key
// names, as bytes that the front encodes and decodes.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/message_names.h"
#include "core/incarnation.h"
#include "core/messages/policy.h"
#include "core/messages/redelivery.h"
#include "core/messages/sequence_set.h"
#include "sluice/time.h"

namespace sluice::core {

enum class MessageEncoding : std::uint8_t { kJson = 1, kBinary = 2 };

/// Which schema revisions a topic accepts. An empty first or last revision: no bound on that side.
struct SchemaSettings {
  SchemaName schema;
  MessageEncoding encoding = MessageEncoding::kJson;
  std::string first_revision;
  std::string last_revision;
  /// The schema was deleted: nothing can be published until the settings change.
  bool is_schema_deleted = false;
  friend bool operator==(const SchemaSettings&, const SchemaSettings&) = default;
};

struct TopicConfig {
  /// How long messages are retained for seeks of any subscription; nothing: only as long as a
  /// subscription needs them.
  std::optional<Duration> retention;
  std::optional<SchemaSettings> schema;
  std::string shown;
  friend bool operator==(const TopicConfig&, const TopicConfig&) = default;
};

struct Topic {
  TopicName name;
  Incarnation incarnation = 0;
  TopicConfig config;
  MessagePolicy policy;
  friend bool operator==(const Topic&, const Topic&) = default;
};

inline constexpr Duration kMessageRetentionDefault = absl::Hours(24 * 7);
inline constexpr Duration kExpirationDefault = absl::Hours(24 * 31);
inline constexpr std::int32_t kAckDeadlineSecondsDefault = 10;

struct DeadLetterPolicy {
  TopicName topic;
  std::int32_t delivery_attempts_max = 5;
  friend bool operator==(const DeadLetterPolicy&, const DeadLetterPolicy&) = default;
};

/// Messages are sent to the endpoint instead of being pulled.
struct PushTarget {
  std::string endpoint;
  bool is_unwrapped = false;
  bool writes_metadata = false;  // headers of an unwrapped message
  bool has_token = false;
  std::string service_account_email;
  std::string audience;  // empty: the endpoint
  std::string version;   // of the envelope; only the API interprets it
  friend bool operator==(const PushTarget&, const PushTarget&) = default;
};

struct SubscriptionConfig {
  std::int32_t ack_deadline_seconds = kAckDeadlineSecondsDefault;
  bool retains_acked = false;
  Duration retention = kMessageRetentionDefault;
  std::optional<Duration> expiration = kExpirationDefault;  // nothing: never
  bool is_ordered = false;
  bool is_exactly_once = false;
  std::string filter;
  std::optional<DeadLetterPolicy> dead_letters;
  std::optional<MessageRetryPolicy> retry;
  std::optional<PushTarget> push;
  std::string shown;
  friend bool operator==(const SubscriptionConfig&, const SubscriptionConfig&) = default;
};

struct Subscription {
  SubscriptionName name;
  /// Differs from that of a deleted subscription of the same name; part of acknowledgement ids.
  Incarnation incarnation = 0;
  /// Identifies the records of its deliveries. A seek erases these and starts a new delivery.
  Incarnation delivery = 0;
  TopicName topic;
  Incarnation topic_incarnation = 0;  // of the topic when the subscription was created
  bool is_topic_deleted = false;
  bool is_detached = false;
  SubscriptionConfig config;
  MessagePolicy policy;
  /// Last use, rounded down to the hour, plus downtime since. Only for the expiration.
  Time last_active;
  /// First message that it retains although it was acknowledged. Increases with time; the recorded
  /// value may be older, and is recomputed after a restart.
  MessageSequence retained_from = 1;
  /// Time of the last seek: messages that it brought back are retained as if published then.
  Time sought_at = absl::InfinitePast();
  /// Output only: the topic's retention in effect, capped by the server's limit.
  std::optional<Duration> topic_retention;
  friend bool operator==(const Subscription&, const Subscription&) = default;
};

/// The messages that a subscription was done with when the snapshot was created.
struct Snapshot {
  SnapshotName name;
  TopicName topic;
  Incarnation topic_incarnation = 0;
  Time expire_time;
  MessageSequence topic_end = 0;
  std::vector<SequenceRange> done;
  std::string shown;
  MessagePolicy policy;
  friend bool operator==(const Snapshot&, const Snapshot&) = default;
};

}  // namespace sluice::core

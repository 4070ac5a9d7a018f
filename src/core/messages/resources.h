// SPDX-License-Identifier: Apache-2.0
#pragma once

// Defines topics, subscriptions and snapshots as the core sees them. They are plain values. The API
// layer (src/front) has already validated them and filled in the API's defaults.
//
// Each `shown` field holds the settings that the core does not use, such as labels, the storage
// policy and key names. They are opaque bytes that the API layer encodes and decodes.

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

/// Says which schema revisions a topic accepts. If the first or last revision is empty, the range
/// has no bound on that side.
struct SchemaSettings {
  SchemaName schema;
  MessageEncoding encoding = MessageEncoding::kJson;
  std::string first_revision;
  std::string last_revision;
  /// True if the schema was deleted. Nothing can then be published until the settings change.
  bool is_schema_deleted = false;
  friend bool operator==(const SchemaSettings&, const SchemaSettings&) = default;
};

struct TopicConfig {
  /// How long messages are retained, so that any subscription can seek back to them. If this is not
  /// set, the server's default applies. Without a default, messages are kept only as long as a
  /// subscription or snapshot needs them.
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

/// The endpoint to which a push subscription sends its messages, and the form of the requests.
struct PushTarget {
  std::string endpoint;
  bool is_unwrapped = false;
  /// True if an unwrapped request carries the message's metadata and attributes as HTTP headers.
  bool writes_metadata = false;
  bool has_token = false;
  std::string service_account_email;
  std::string audience;  // if empty, the endpoint is used
  /// The version of the format in which a push wraps the message. Only the API layer interprets it.
  std::string version;
  friend bool operator==(const PushTarget&, const PushTarget&) = default;
};

struct SubscriptionConfig {
  std::int32_t ack_deadline_seconds = kAckDeadlineSecondsDefault;
  bool retains_acked = false;
  Duration retention = kMessageRetentionDefault;
  /// The subscription is deleted after this much time without use. If not set, it never expires.
  std::optional<Duration> expiration = kExpirationDefault;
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
  /// Tells the subscription apart from a deleted subscription of the same name. It is part of every
  /// acknowledgement id.
  Incarnation incarnation = 0;
  /// The number under which the subscription's delivery state is stored: the ranges of messages
  /// that it is done with, and the leases and failures of single messages. A seek erases these
  /// records and starts over with a new number.
  Incarnation delivery = 0;
  TopicName topic;
  /// The incarnation that the topic had when the subscription was created.
  Incarnation topic_incarnation = 0;
  bool is_topic_deleted = false;
  bool is_detached = false;
  SubscriptionConfig config;
  MessagePolicy policy;
  /// The time of the last use, rounded down to the hour, plus the server's downtime since then. It
  /// is used only to decide when the subscription expires.
  Time last_active;
  /// From this message on, the subscription retains even acknowledged messages, so that it can seek
  /// back to them. The value increases with time, but a seek can lower it. The recorded value may
  /// be out of date, and is recomputed after a restart.
  MessageSequence retained_from = 1;
  /// The time of the last seek. Messages that the seek brought back are retained as if they had
  /// been published at this time.
  Time sought_at = absl::InfinitePast();
  /// The topic's retention in effect, capped by the server's limit. Clients can only read it.
  std::optional<Duration> topic_retention;
  friend bool operator==(const Subscription&, const Subscription&) = default;

  /// Returns when the subscription expires unless it is used. Its last use is known to the hour,
  /// and counts from the end of that hour.
  [[nodiscard]] Time ExpireTime() const {
    return config.expiration ? last_active + absl::Hours(1) + *config.expiration
                             : absl::InfiniteFuture();
  }
};

/// A snapshot records which messages a subscription was done with when the snapshot was created.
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

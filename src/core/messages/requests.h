// SPDX-License-Identifier: Apache-2.0
#pragma once

// Arguments and results of MessageMachine's calls. Resources are in resources.h, delivered messages
// and acknowledgements in delivery_types.h. Values only.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <variant>
#include <vector>

#include "base/message_names.h"
#include "core/incarnation.h"
#include "core/messages/delivery_types.h"
#include "core/messages/resources.h"
#include "core/messages/schema.h"
#include "sluice/status.h"

namespace sluice::core {

/// The schema revisions that a topic accepts. A message must match one of them.
struct AcceptedSchema {
  std::string schema;  // name; empty: none
  MessageEncoding encoding = MessageEncoding::kJson;
  std::vector<std::string> revisions;  // ids, tried from the last to the first
  friend bool operator==(const AcceptedSchema&, const AcceptedSchema&) = default;
};

struct Published {
  MessageSequence first = 0;
  std::size_t count = 0;
  MessageId first_id = 0;  // the ids of one publish are consecutive
};

/// Nothing was published: check the messages against these revisions and publish again.
struct SchemaCheckNeeded {
  AcceptedSchema accepted_schema;
  SchemaType type = SchemaType::kAvro;
  std::vector<SchemaRevision> revisions;  // those of `accepted_schema`
};

/// Dead letters of one subscription, from the backlog of a subscription of its dead letter topic.
struct RedriveRequest {
  Incarnation holder = 0;  // MessagePage::subscription
  SubscriptionName source;
  TopicName topic;         // of the source, on which the caller's permission was checked
  AcceptedSchema checked;  // as for a publish
  std::vector<BatchedMessage> letters;  // from MessageMachine::Peek, in ascending order
};

/// What became of a message that was to be redriven or deleted.
enum class RemovalOutcome : std::uint8_t {
  kRemoved,
  kNotFound,  // not in the backlog
  kFiltered,  // the filter of the source would drop it, so it stays
};

struct RemovalReport {
  std::vector<RemovalOutcome> outcomes;  // in the order of the request
};

struct StreamRequest {
  Duration lease;                      // of messages delivered on this stream
  std::int64_t outstanding_max = 0;    // messages; zero: no limit
  std::int64_t outstanding_bytes = 0;  // zero: no limit
  std::string client_id;  // a stream takes over the ordering keys of an ended one with this id
  std::string peer;       // address of the client, for explanations
};

struct StreamOpened {
  ReceiverId stream = 0;
  Incarnation subscription = 0;
  DeliveryProperties properties;
};

/// Each returns the changed settings, or the error that refuses the update.
using TopicChange = std::function<StatusOr<TopicConfig>(const TopicConfig&)>;
using SubscriptionChange = std::function<StatusOr<SubscriptionConfig>(const SubscriptionConfig&)>;
using SnapshotChange = std::function<StatusOr<Snapshot>(const Snapshot&)>;

/// A resource that has an IAM policy.
using MessageResource = std::variant<TopicName, SubscriptionName, SnapshotName, SchemaName>;

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Defines the value types for leases, delivered messages and acknowledgements.

#include <cstdint>
#include <string>
#include <vector>

#include "core/messages/batch.h"
#include "core/messages/resources.h"
#include "core/messages/sequence_set.h"
#include "sluice/time.h"

namespace sluice::core {

/// The serial number of a lease, which tells it apart from earlier leases of the same message. A
/// subscription never uses a number twice, even across restarts.
using LeaseGeneration = std::uint64_t;
/// Identifies a receiver of messages: a stream, a pull or a push request. A valid id is never zero.
using ReceiverId = std::uint64_t;

/// The lease that an acknowledgement id names.
struct LeaseToken {
  MessageSequence sequence = 0;
  LeaseGeneration generation = 0;
  friend bool operator==(const LeaseToken&, const LeaseToken&) = default;
};

/// The stored state of a message that is leased, or is waiting to be delivered or redelivered.
struct DeliveryProgress {
  /// The ordering key. It is empty if the message has none or the subscription is not ordered.
  std::string ordering_key;
  std::int32_t failures = 0;   // the number of nacks and expired leases
  LeaseGeneration leased = 0;  // the current lease, or zero if the message is waiting
  /// For a leased message, the deadline of the lease. For a waiting message, the earliest time at
  /// which it may be delivered.
  Time until;

  /// Returns whether the message was acknowledged early, that is, before an earlier message of its
  /// ordering key. An early acknowledgement is recorded as a lease that ends at the Unix epoch.
  [[nodiscard]] bool is_acknowledged() const { return leased != 0 && until == absl::UnixEpoch(); }
  friend bool operator==(const DeliveryProgress&, const DeliveryProgress&) = default;
};

struct Delivery {
  LeaseToken token;
  std::int32_t attempt = 1;  // one more than the number of failures so far
};

enum class AckOutcome : std::uint8_t {
  kDone,
  /// The lease is unknown, has expired, or has ended by an acknowledgement, a nack or a withdrawal.
  /// A lease is withdrawn when an earlier message of its ordering key fails.
  kStale,
  /// An earlier message of the ordering key is not acknowledged yet. This outcome occurs only with
  /// exactly-once delivery.
  kUnordered,
};

struct DeliveredMessage {
  MessageBatch batch;  // the batch that holds the message
  LeaseToken token;
  /// The number of this attempt, from 1. It is zero if the subscription has no dead letter policy.
  std::int32_t attempt = 0;
  MessageId id = 0;

  [[nodiscard]] MessageView view() const { return batch.At(token.sequence); }
};

/// Properties of the subscription that each response on a stream carries.
struct DeliveryProperties {
  bool is_exactly_once = false;
  bool is_ordered = false;
  friend bool operator==(const DeliveryProperties&, const DeliveryProperties&) = default;
};

struct PulledMessages {
  Incarnation subscription = 0;  // becomes part of the acknowledgement ids
  DeliveryProperties properties;
  std::vector<DeliveredMessage> messages;
};

/// A decoded acknowledgement id.
struct AckId {
  Incarnation subscription = 0;  // zero if the client's text is not a valid id
  LeaseToken token;
};

/// The result of acknowledging messages or changing their deadlines. It has one outcome for each
/// acknowledgement id, in the order of the request.
struct AckReport {
  DeliveryProperties properties;
  std::vector<AckOutcome> outcomes;
};

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Leases, delivered messages and acknowledgements. Values only.

#include <cstdint>
#include <string>
#include <vector>

#include "core/messages/batch.h"
#include "core/messages/resources.h"
#include "core/messages/sequence_set.h"
#include "sluice/time.h"

namespace sluice::core {

/// Number of a lease. Unique in a subscription until it is deleted, also across restarts.
using LeaseGeneration = std::uint64_t;
/// Identity of a stream, a pull or a push request. Never zero.
using ReceiverId = std::uint64_t;

/// The lease that an acknowledgement id names.
struct LeaseToken {
  MessageSequence sequence = 0;
  LeaseGeneration generation = 0;
  friend bool operator==(const LeaseToken&, const LeaseToken&) = default;
};

/// The recorded state of a leased or waiting message.
struct DeliveryProgress {
  std::string ordering_key;    // empty: none, or the subscription is not ordered
  std::int32_t failures = 0;   // nacks and expired leases
  LeaseGeneration leased = 0;  // of the current lease; zero: waiting
  Time until;                  // leased: its deadline; waiting: not delivered before

  /// An early acknowledgement, which waits for earlier messages of its key. It is recorded as a
  /// lease that ends at the epoch.
  [[nodiscard]] bool is_acknowledged() const { return leased != 0 && until == absl::UnixEpoch(); }
  friend bool operator==(const DeliveryProgress&, const DeliveryProgress&) = default;
};

struct Delivery {
  LeaseToken token;
  std::int32_t attempt = 1;  // 1 + failures so far
};

enum class AckOutcome : std::uint8_t {
  kDone,
  kStale,      // already acknowledged, nacked, withdrawn, unknown, or expired
  kUnordered,  // exactly-once only: an earlier message of the key is not acknowledged yet
};

struct DeliveredMessage {
  MessageBatch batch;  // that holds it
  LeaseToken token;
  std::int32_t attempt = 0;  // 1 + failures; zero: the subscription has no dead letters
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
  Incarnation subscription = 0;  // for the acknowledgement ids
  DeliveryProperties properties;
  std::vector<DeliveredMessage> messages;
};

/// A decoded acknowledgement id.
struct AckId {
  Incarnation subscription = 0;  // zero: the text is not a valid id
  LeaseToken token;
};

/// Result of an acknowledgement or a change of deadlines: one outcome for each id, in their order.
struct AckReport {
  DeliveryProperties properties;
  std::vector<AckOutcome> outcomes;
};

}  // namespace sluice::core

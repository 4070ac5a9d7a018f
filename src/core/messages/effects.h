// SPDX-License-Identifier: Apache-2.0
#pragma once

// Defines the effects of the messaging machine: the actions that it asks the engine to perform. The
// engine performs an effect only when all changes up to that point are durable. LoadMessages and
// FindByTime are exceptions: they only read, so they may run at once. Each of these two gets
// exactly one response.

#include <cstdint>
#include <string>
#include <vector>

#include "core/kept_response.h"
#include "core/messages/delivery_types.h"
#include "core/removal.h"
#include "sluice/status.h"

namespace sluice::core {

/// Sends messages to a receiver, which is a stream or a waiting pull. A pull ends with this effect,
/// even if there are no messages.
struct DeliverMessages {
  ReceiverId receiver = 0;
  PulledMessages messages;
};

/// Ends a receiver with an error. Messages that were already delivered to it are still sent. The
/// status is one of these:
///   NOT_FOUND            the subscription was deleted
///   FAILED_PRECONDITION  the subscription was detached or changed to push
///   UNAVAILABLE          the stream has reached its maximum age, or needs a damaged message
///   DATA_LOSS            the pull needs a damaged message
struct EndReceiver {
  ReceiverId receiver = 0;
  Status status;
};

/// Tells a stream that the subscription's DeliveryProperties have changed.
struct SendProperties {
  ReceiverId receiver = 0;
  DeliveryProperties properties;
};

/// Identifies a request to a push endpoint. It is unique within this process.
using PushId = std::uint64_t;
/// Sends a message to a push endpoint. The engine reports the outcome to
/// MessageMachine::PushFinished.
struct StartPush {
  PushId id = 0;
  SubscriptionName subscription;
  PushTarget target;
  DeliveredMessage message;
  Duration timeout;  // the subscription's acknowledgement deadline
};

struct PushOutcome {
  enum class Kind : std::uint8_t {
    kAcknowledged,
    kRefused,           // the endpoint's response does not acknowledge the message
    kTimedOut,          // no response arrived by the deadline
    kConnectionFailed,  // the connection failed or broke, or the request cannot be sent
  };
  Kind kind = Kind::kConnectionFailed;
  Duration latency;
  std::int32_t http_status = 0;       // set only if there was a response
  std::string message;                // describes the failure when there was no response
  SharedResponse response = nullptr;  // set only for kRefused
  /// Whether a failure uses up a delivery attempt. It is false if this server could not send the
  /// request.
  bool counts = true;

  [[nodiscard]] bool is_acknowledged() const { return kind == Kind::kAcknowledged; }
};

/// Reads a topic's messages into memory, starting at `sequence`. The engine then calls
/// MessageMachine::MessagesLoaded.
struct LoadMessages {
  Incarnation topic = 0;
  MessageSequence sequence = 0;
  std::uint64_t bytes_max = 0;  // how far to read ahead; chosen by the engine
};

/// Finds the first message that was published at or after `time`. The search starts at `from`. The
/// engine reports the result to MessageMachine::TimeFound.
struct FindByTime {
  std::uint64_t query = 0;
  Incarnation topic = 0;
  MessageSequence from = 0;
  Time time;
};

/// Reports that a subscription's dead letter topic has no subscription of its own, so that nobody
/// receives the dead letters. It is emitted when the dead letter policy is set, when the server
/// starts, and when a dead letter goes to that topic and the problem has not been reported yet.
struct UnreadDeadLetters {
  SubscriptionName subscription;
  TopicName topic;
};

/// Reports that a subscription was deleted with its backlog, because it had been unused for longer
/// than its expiration setting allows.
struct SubscriptionExpired {
  SubscriptionName name;
  Duration ttl;               // the subscription's expiration setting
  std::uint64_t backlog = 0;  // the number of messages that were deleted with it
};

/// Reports a failed request to a push endpoint, for the server's event log.
struct FailedPush {
  SubscriptionName subscription;
  std::string endpoint;
  PushOutcome outcome;
};

/// The pending effects. The machine adds to the lists, and the engine empties them after every
/// call.
struct MessageEffects {
  std::vector<DeliverMessages> deliveries;
  std::vector<SendProperties> properties;
  std::vector<EndReceiver> ends;
  std::vector<StartPush> pushes;
  std::vector<LoadMessages> loads;
  std::vector<FindByTime> time_queries;
  std::vector<UnreadDeadLetters> unread_dead_letters;
  std::vector<SubscriptionExpired> expired;
  std::vector<FailedPush> failed_pushes;
  Removals removals;
};

}  // namespace sluice::core

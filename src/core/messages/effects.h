// SPDX-License-Identifier: Apache-2.0
#pragma once

// Requests of the messaging machine to the engine. The engine carries them out only when the log
// position at which they were computed is durable. LoadMessages and FindByTime only read and may
// run at once; each gets exactly one answer.

#include <cstdint>
#include <string>
#include <vector>

#include "core/kept_response.h"
#include "core/messages/delivery_types.h"
#include "core/removal.h"
#include "sluice/status.h"

namespace sluice::core {

/// Messages for a receiver. This ends a pull, also when there are none.
struct DeliverMessages {
  ReceiverId receiver = 0;
  PulledMessages messages;
};

/// Ends the receiver: its subscription was deleted (NOT_FOUND), was detached or changed to push
/// (FAILED_PRECONDITION), or the stream reached its maximum age (UNAVAILABLE). Messages already
/// delivered to it are still sent.
struct EndReceiver {
  ReceiverId receiver = 0;
  Status status;
};

/// The properties that responses on the stream carry have changed.
struct SendProperties {
  ReceiverId receiver = 0;
  DeliveryProperties properties;
};

/// Identity of a request to a push endpoint, unique in this process.
using PushId = std::uint64_t;
/// Sends the message to the endpoint. Answer: MessageMachine::PushFinished.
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
    kRefused,           // a response that does not acknowledge
    kTimedOut,          // no response by the deadline
    kConnectionFailed,  // no connection, a broken one, or the request cannot be sent
  };
  Kind kind = Kind::kConnectionFailed;
  Duration latency;
  std::int32_t http_status = 0;       // of a response
  std::string message;                // describes the failure when there was no response
  SharedResponse response = nullptr;  // of kRefused
  /// False if the message keeps its delivery attempt, because this server could not send it.
  bool counts = true;

  [[nodiscard]] bool is_acknowledged() const { return kind == Kind::kAcknowledged; }
};

/// Reads the messages of a topic from `sequence` on into memory.
/// Answer: MessageMachine::MessagesLoaded.
struct LoadMessages {
  Incarnation topic = 0;
  MessageSequence sequence = 0;
  std::uint64_t bytes_max = 0;  // how far it reads ahead; the engine chooses it
};

/// Finds the first message published at or after `time`, starting at `from`.
/// Answer: MessageMachine::TimeFound.
struct FindByTime {
  std::uint64_t query = 0;
  Incarnation topic = 0;
  MessageSequence from = 0;
  Time time;
};

/// The dead letter topic of the subscription has no subscription itself, so nobody receives its
/// dead letters. Reported when the policy is set, at a start, and for the first such message.
struct UnreadDeadLetters {
  SubscriptionName subscription;
  TopicName topic;
};

/// A subscription was not used for its expiration time, and was deleted with its backlog.
struct SubscriptionExpired {
  SubscriptionName name;
  Duration ttl;               // its expiration setting
  std::uint64_t backlog = 0;  // messages
};

/// A request to a push endpoint failed. For the server's log.
struct FailedPush {
  SubscriptionName subscription;
  std::string endpoint;
  PushOutcome outcome;
};

/// Filled by the machine, drained by the engine after every call.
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

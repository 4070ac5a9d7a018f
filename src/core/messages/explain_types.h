// SPDX-License-Identifier: Apache-2.0
#pragma once

// Statistics of subscriptions, and explanations why a message was not delivered: where it is, what
// the subscription waits for, and who receives from it. Values for operators; no rule uses them.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/message_names.h"
#include "core/messages/batch.h"
#include "core/messages/effects.h"
#include "core/messages/resources.h"
#include "sluice/time.h"

namespace sluice::core {

/// What a message or a subscription waits for, or why a message will not be delivered. There can be
/// several at once.
struct MessageWait {
  enum class Reason : std::uint8_t {
    // Of a subscription.
    kDetached,
    kNoBacklog,
    kAllLeased,   // the whole backlog is leased; `until` the first lease ends
    kAllRetried,  // the whole backlog failed; `until` the first retry
    kLeaseLimit,  // MessageLimits::held_max is reached
    kNoReceiver,  // neither a stream nor a pull is open
    kNoCredit,    // every receiver has as many messages as it requested
    kKeysTaken,   // the remaining messages belong to ordering keys of other receivers
    kPushPaused,  // the endpoint failed; `until`
    kPushBusy,    // the endpoint has as many open requests as allowed
    kPushHeld,    // the server sends no pushes
    kReading,     // the next messages are being read from disk
    // Of a message that the subscription is done with.
    kDone,          // acknowledged, or skipped by a seek, or older than the subscription
    kFiltered,      // does not match the filter
    kDeadLettered,  // forwarded; `other` is its id in the dead letter topic
    kNotStored,     // no longer on disk
    // Of a message that is not done.
    kExpired,     // older than the retention; about to be dropped
    kLeased,      // `until` the lease ends
    kKept,        // acknowledged, but `other`, an earlier message of its key, is not
    kRetried,     // failed; `until` the retry
    kBehindKey,   // `other`, an earlier message of its key, must be delivered first
    kForwarding,  // waits to be copied to the dead letter topic
    kBehind,      // `other` messages of the backlog come first
    // Of a message that the subscription never had.
    kBeforeSubscription,  // `other` is 1 if the topic is known to have had no subscription then
  };
  Reason reason = Reason::kDone;
  std::optional<Time> until = std::nullopt;
  std::uint64_t other = 0;
};

/// A stream or a waiting pull.
struct ReceiverStats {
  bool is_stream = false;
  std::string client_id;
  std::string peer;  // address of the client, as the transport formats it
  std::int64_t outstanding = 0;
  std::int64_t outstanding_bytes = 0;
  std::int64_t outstanding_max = 0;        // zero: no limit
  std::int64_t outstanding_bytes_max = 0;  // zero: no limit
  bool is_behind = false;                  // reads more slowly than messages are sent
};

/// A failed request to a push endpoint.
struct PushFailure {
  Time time;
  PushOutcome outcome;
  MessageId message = 0;
};

struct MessageExplanation {
  MessageSequence sequence = 0;
  MessageId id = 0;
  std::optional<MessageBatch> batch;       // that holds it; nothing: no longer stored
  std::int32_t failures = 0;               // nacks and expired leases
  std::optional<ReceiverStats> holder;     // an open stream that has it leased
  std::vector<MessageWait> waits;          // empty: it can be delivered at once
  std::vector<PushFailure> push_failures;  // latest first; only from MessageMachine::Explain
};

/// Current levels, and counts since the process started.
struct SubscriptionStats {
  SubscriptionName name;
  TopicName topic;
  std::optional<TopicName> dead_letter_topic;  // of its policy
  std::uint64_t backlog = 0;  // not done; includes messages that the filter has not seen yet
  std::uint64_t leased = 0;
  std::uint64_t held = 0;              // leased or waiting, or acknowledged early
  std::optional<Time> oldest_unacked;  // its publish time
  /// The oldest message when it is not in memory: the engine looks up its publish time.
  Incarnation oldest_topic = 0;
  MessageSequence oldest_on_disk = 0;  // zero: in memory, or none
  std::uint64_t streams = 0;
  std::uint64_t delivered = 0;
  std::uint64_t redelivered = 0;  // of these
  std::uint64_t acknowledged = 0;
  std::uint64_t failed = 0;  // nacks and expired leases
  std::uint64_t dead_lettered = 0;
  std::uint64_t dead_lettered_unread = 0;  // of these, to a topic without a subscription
  Incarnation incarnation = 0;
  /// Messages of the topic, also from before the subscription and the process. Never decreases.
  std::uint64_t published = 0;
};

/// The message of a backlog that has failed most often.
struct FailingMessage {
  MessageSequence sequence = 0;
  std::int32_t failures = 0;
  std::string ordering_key;   // empty: none, or the subscription is not ordered
  std::uint64_t blocked = 0;  // later messages of its key, as far as they are known
  MessageId id = 0;
};

/// What a filter has decided since the process started. Each message counts once.
struct FilterRecord {
  bool has_matched = false;
  std::uint64_t dropped = 0;                    // before the first match
  std::vector<std::string> dropped_attributes;  // some names, from the first dropped message
  MessageSequence seen_through = 0;

  [[nodiscard]] bool drops_all() const { return !has_matched && dropped > 0; }
};

/// Messages that were published while their topic had no subscription, since the process started.
struct UnsubscribedMessages {
  std::uint64_t count = 0;
  SequenceRange latest;  // the last consecutive ones
  Time last_time;
  MessageId last_id = 0;
};

struct SubscriptionExplanation {
  Subscription resource;
  SubscriptionStats stats;
  Duration retention;  // in effect: the setting, capped by the server's limit
  std::vector<MessageWait> waits;
  std::vector<ReceiverStats> receivers;  // the first 100
  std::size_t receiver_count = 0;
  std::optional<FailingMessage> failing;
  std::string damage;  // why its next message cannot be read, or empty
  FilterRecord filter;
  /// Messages of the topic that are older than the subscription; zero: none, or unknown.
  MessageSequence earlier_messages = 0;
  // Push subscriptions only.
  int pushes_open = 0;
  int pushes_allowed = 0;
  std::optional<PushFailure> push_failure;  // the last one
  std::vector<PushFailure> push_failures;   // latest first
  std::uint64_t pushes_failed_in_row = 0;
  // Subscriptions with a dead letter policy only.
  bool is_dead_letter_topic_gone = false;
  std::size_t dead_letter_subscriptions = 0;

  std::optional<MessageExplanation> message;  // that was requested
};

struct TopicExplanation {
  Topic resource;
  std::optional<Duration> retention;  // in effect
  MessageSequence end = 0;            // of the last message; zero: none yet
  Time end_time;
  MessageSequence first_kept = 1;
  MessageId first_kept_id = 0;
  MessageId last_id = 0;
  std::size_t subscriptions = 0;
  std::size_t snapshots = 0;
  UnsubscribedMessages unsubscribed;
};

/// Result of MessageMachine::Peek.
struct MessagePage {
  std::vector<MessageExplanation> messages;
  MessageId next_after = 0;  // zero: the backlog ends here
  Incarnation subscription = 0;
  MessageId topic_end = 0;
};

/// Result of MessageMachine::Tail.
struct TailPage {
  std::vector<BatchedMessage> messages;
  MessageId next_after = 0;
  MessageId topic_end = 0;
  std::uint64_t skipped = 0;    // up to `next_after`: neither stored nor in memory
  std::uint64_t remaining = 0;  // messages after `next_after`
};

}  // namespace sluice::core

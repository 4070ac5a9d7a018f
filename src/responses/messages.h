// SPDX-License-Identifier: Apache-2.0
#pragma once

// The responses of the admin API about topics, subscriptions and messages.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "responses/common.h"

namespace sluice::responses {

struct Receiver {
  std::string kind;
  // The remaining fields describe a stream.
  std::optional<std::string> peer;
  std::optional<std::string> client_id;
  std::optional<std::int64_t> outstanding_messages;
  std::optional<std::int64_t> outstanding_bytes;
  std::optional<std::int64_t> outstanding_messages_max;
  std::optional<std::int64_t> outstanding_bytes_max;
  /// True if the subscriber is too full to read the messages that were sent to it.
  std::optional<bool> does_not_read;
  SLUICE_RESPONSE_FIELDS(kind, peer, client_id, outstanding_messages, outstanding_bytes,
                         outstanding_messages_max, outstanding_bytes_max, does_not_read);
};

struct FailedPush {
  std::string time;
  std::string outcome;
  std::string message_id;
  double latency_seconds = 0;
  std::string text;
  std::optional<std::int64_t> http_status;
  std::optional<std::string> message;
  std::optional<TargetResponse> response;
  SLUICE_RESPONSE_FIELDS(time, outcome, message_id, latency_seconds, text, http_status, message,
                         response);
};

struct Message {
  std::string message_id;
  std::optional<std::string> publish_time;
  std::optional<std::string> ordering_key;
  std::optional<std::string> data;
  std::optional<std::map<std::string, std::string>> attributes;
  // The remaining fields describe the message in one subscription.
  std::optional<std::int64_t> failures;
  std::optional<std::string> summary;
  std::optional<std::vector<Reason>> waits;
  std::optional<Receiver> receiver;
  std::optional<std::vector<FailedPush>> push_failures;
  /// The id that the message has got as a dead letter or from a redrive, if the server remembers.
  std::optional<std::string> new_id;
  /// If the message is a redriven dead letter, the only subscription that has got it. It is missing
  /// if the server does not remember.
  std::optional<std::string> redriven_to;
  /// For a dead letter in a backlog, what its copies in other subscriptions mean for this one.
  /// - HELD_ELSEWHERE: it is a duplicate, because it counts in another subscription. That is
  ///   preferably one without a filter, then one that no subscriber reads, and then the oldest.
  /// - REDRIVEN: it is a duplicate, because it has been redriven.
  /// - MAYBE_REDRIVEN: another copy is gone, and the server does not remember why.
  std::optional<std::string> copy;
  SLUICE_RESPONSE_FIELDS(message_id, publish_time, ordering_key, data, attributes, failures,
                         summary, waits, receiver, push_failures, new_id, redriven_to, copy);
};

struct Retention {
  std::string effective;
  std::optional<std::string> asked;
  SLUICE_RESPONSE_FIELDS(effective, asked);
};

/// `explain` of a topic.
struct Topic {
  std::string name;
  std::string now;
  std::string summary;
  Retention retention;
  std::uint64_t subscriptions = 0;
  std::uint64_t snapshots = 0;
  std::uint64_t messages_published = 0;
  std::vector<Reason> warnings;
  std::optional<std::string> last_publish_time;
  std::optional<std::string> last_message_id;
  std::optional<std::string> first_message_kept;
  std::optional<std::uint64_t> published_without_subscription;
  SLUICE_RESPONSE_FIELDS(name, now, summary, retention, subscriptions, snapshots,
                         messages_published, warnings, last_publish_time, last_message_id,
                         first_message_kept, published_without_subscription);
};

struct DeliveryCounts {
  std::uint64_t delivered = 0;
  std::uint64_t acknowledged = 0;
  std::uint64_t failed = 0;
  SLUICE_RESPONSE_FIELDS(delivered, acknowledged, failed);
};

struct PushState {
  /// It is empty if the caller lacks the permission pubsub.subscriptions.get.
  std::string endpoint;
  std::int64_t requests_open = 0;
  std::int64_t requests_allowed = 0;
  std::optional<FailedPush> last_failure;
  /// The header lines that apply. Only `explain` returns them.
  std::optional<std::vector<HeaderLine>> header_lines;
  SLUICE_RESPONSE_FIELDS(endpoint, requests_open, requests_allowed, last_failure, header_lines);
};

struct DeadLetterPolicy {
  std::string topic;
  std::int64_t delivery_attempts_max = 0;
  std::uint64_t subscriptions = 0;
  /// The number of dead letters that were sent to this topic since the server started.
  std::uint64_t sent = 0;
  SLUICE_RESPONSE_FIELDS(topic, delivery_attempts_max, subscriptions, sent);
};

struct FailingMessage {
  std::string id;
  std::int64_t failures = 0;
  std::uint64_t blocked = 0;
  std::optional<std::string> ordering_key;
  SLUICE_RESPONSE_FIELDS(id, failures, blocked, ordering_key);
};

/// `explain` of a subscription, and a row of `overview` and `wait`.
struct Subscription {
  std::string name;
  std::string topic;
  std::string now;
  std::string summary;
  std::vector<Reason> waits;
  std::vector<Reason> warnings;
  std::uint64_t backlog = 0;
  std::uint64_t leased = 0;
  std::uint64_t waiting = 0;
  Retention retention;
  std::uint64_t receiver_count = 0;
  std::string status;
  DeliveryCounts since_start;
  std::optional<std::vector<Receiver>> receivers;
  std::optional<std::string> oldest_unacked_time;
  std::optional<PushState> push;
  std::optional<DeadLetterPolicy> dead_letters;
  /// The last ten failed pushes.
  std::optional<std::vector<FailedPush>> push_failures;
  std::optional<Message> message;
  /// The message that the warning MESSAGE_FAILING is about.
  std::optional<FailingMessage> failing_message;
  /// The failed message that the warning KEY_BLOCKED is about.
  std::optional<FailingMessage> blocking_message;
  /// How many messages of an ordering key a subscriber can hold. It is absent without ordering.
  /// - ONE_AT_A_TIME: a key's next message is delivered when the previous one is done.
  /// - SEVERAL_AT_A_TIME: a subscriber gets a key's messages in order, but without waiting.
  std::optional<std::string> ordering;
  /// Up to ten subscriptions that are known to have dead letters in this backlog. The overview sets
  /// it, perhaps to an empty list, for each subscription that may hold dead letters. After a
  /// restart, the server knows only the oldest message until someone lists the others, and each
  /// call reads that message for up to 20 subscriptions.
  std::optional<std::vector<std::string>> dead_letters_of;
  /// How many messages of the backlog are dead letters that count in another subscription or have
  /// been redriven, if any.
  std::optional<std::uint64_t> duplicate_dead_letters;
  // The remaining fields are used as in Queue.
  std::optional<std::uint64_t> rank;
  std::optional<std::uint64_t> position;
  std::optional<std::string> shard;
  SLUICE_RESPONSE_FIELDS(name, topic, now, summary, waits, warnings, backlog, leased, waiting,
                         retention, receiver_count, status, since_start, receivers,
                         oldest_unacked_time, push, dead_letters, push_failures, message,
                         failing_message, blocking_message, ordering, dead_letters_of,
                         duplicate_dead_letters, rank, position, shard);
};

/// `messages:peek`
struct MessagePage {
  std::vector<Message> messages;
  std::optional<std::string> next_after;
  SLUICE_RESPONSE_FIELDS(messages, next_after);
};

/// `messages:tail`
struct TailPage {
  std::vector<Message> messages;
  std::string next_after;
  /// The id of the topic's newest message.
  std::string last_id;
  /// The number of messages that the caller has missed by calling too rarely.
  std::optional<std::uint64_t> skipped;
  /// The number of messages after this page.
  std::optional<std::uint64_t> remaining;
  SLUICE_RESPONSE_FIELDS(messages, next_after, last_id, skipped, remaining);
};

struct MessageGroup {
  std::string source;
  std::string text;
  std::uint64_t count = 0;
  std::string first_publish_time;
  std::string last_publish_time;
  Message example;
  /// How many of them may have been redriven from another subscription, if any.
  std::optional<std::uint64_t> maybe_redriven;
  SLUICE_RESPONSE_FIELDS(source, text, count, first_publish_time, last_publish_time, example,
                         maybe_redriven);
};

/// `messages:groups`
struct MessageGroups {
  std::uint64_t count = 0;
  /// False if the call has stopped after 100,000 messages or 256 MiB.
  bool is_complete = false;
  std::vector<MessageGroup> groups;
  /// Pass this to a redrive or a delete, so that it affects only messages that were counted. It is
  /// missing if there are none.
  std::optional<std::string> through;
  SLUICE_RESPONSE_FIELDS(count, is_complete, groups, through);
};

struct RefusedMessage {
  std::string id;
  std::string text;
  SLUICE_RESPONSE_FIELDS(id, text);
};

/// `messages:redrive`
struct MessagesRedriven {
  std::uint64_t redriven = 0;
  std::vector<std::string> not_found;
  std::uint64_t refused_count = 0;
  /// The first 1,000 messages that stay where they are, each with the reason.
  std::vector<RefusedMessage> refused;
  /// How many of the selected messages may have been redriven from another subscription before a
  /// restart, if any.
  std::optional<std::uint64_t> maybe_redriven;
  SLUICE_RESPONSE_FIELDS(redriven, not_found, refused_count, refused, maybe_redriven);
};

/// `messages:delete`
struct MessagesDeleted {
  std::uint64_t deleted = 0;
  std::vector<std::string> not_found;
  /// How many of the deleted messages a subscriber held, if any. Their handlers may still run.
  std::optional<std::uint64_t> leased;
  SLUICE_RESPONSE_FIELDS(deleted, not_found, leased);
};

/// `messages:erase`
struct MessageErased {
  /// The number of messages that were still stored, including copies.
  std::uint64_t erased_messages = 0;
  /// The number of their deliveries that subscribers held. Their handlers may still run.
  std::uint64_t leased = 0;
  /// The requested ids of which the server has no record.
  std::optional<std::vector<std::string>> not_found;
  /// When the sweep that removes the bytes from the disk is due to begin. A further erasure can
  /// postpone it. It is unset if the server keeps its data in memory.
  std::optional<std::string> sweep_time;
  /// Messages that were kept, as projects/P/topics/T/messages/ID. An erased message names each as
  /// its original, or has the same original, but their contents differ.
  std::optional<std::vector<std::string>> differing;
  SLUICE_RESPONSE_FIELDS(erased_messages, leased, not_found, sweep_time, differing);
};

/// `messages:set-aside` and `messages:retry`
struct MessagesChanged {
  /// The number of messages that were set aside, or that are now ready for delivery.
  std::uint64_t changed = 0;
  std::vector<std::string> not_found;
  std::uint64_t refused_count = 0;
  /// The first 1,000 messages that were left as they are, each with the reason.
  std::vector<RefusedMessage> refused;
  /// How many of the changed messages a subscriber held, if any. Their handlers may still run.
  std::optional<std::uint64_t> leased;
  SLUICE_RESPONSE_FIELDS(changed, not_found, refused_count, refused, leased);
};

/// `messages:preview-seek`
struct SeekPreview {
  /// The number of messages that the seek would take out of the backlog without delivering them.
  std::uint64_t discarded = 0;
  /// The number of messages that the seek would return to the backlog.
  std::uint64_t replayed = 0;
  /// True if the subscription has a filter. The numbers then include messages that do not match it.
  bool is_upper_limit = false;
  SLUICE_RESPONSE_FIELDS(discarded, replayed, is_upper_limit);
};

}  // namespace sluice::responses

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The messages of one topic, as seen by its publishers and subscribers. Checks that ids are unique,
// that ids and publish times follow the order of publishing, and that messages are received as they
// were sent.
//
// A publish whose reply was lost may have taken effect or not, until a subscriber receives the
// message.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "sluice/time.h"

namespace sluice::sim {

/// Receives a description of each violation.
using ReportFailure = std::function<void(std::string)>;
using Attributes = std::map<std::string, std::string>;

struct SentMessage {
  std::string data;  // unique
  std::string key;
  Attributes attributes;
};

/// A message as received by a subscriber.
struct ReceivedMessage {
  SentMessage content;
  std::uint64_t id = 0;
  std::uint64_t lease = 0;  // the generation in its acknowledgement id
  Time publish_time;
  std::int32_t attempt = 0;
  std::uint64_t public_id = 0;  // the id in the API; zero if the message was only peeked
};

/// A message that is known to be in its topic.
struct TopicMessage {
  SentMessage content;
  std::uint64_t id = 0;
  // Bounds of the publish time; equal once the message was received.
  Time earliest;
  Time latest;
};

class TopicRecord {
 public:
  TopicRecord(std::string name, ReportFailure fail)
      : name_(std::move(name)), fail_(std::move(fail)) {}

  void PublishIssued(const SentMessage& message, Time now);
  /// Returns the message, whose id is now known, or null after a failure.
  const TopicMessage* PublishAnswered(const SentMessage& message, std::uint64_t id, Time issued,
                                      Time now);
  /// Returns the published message, or null after reporting that it is not of this topic.
  const TopicMessage* Received(const ReceivedMessage& message);

  /// Returns whether the message had no known public id before.
  bool SetPublicId(std::uint64_t sequence, std::uint64_t public_id);

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] const std::map<std::uint64_t, TopicMessage>& messages() const { return messages_; }

  // --- Message retention of the topic. ---
  void RetentionChanged(Duration retention);
  [[nodiscard]] Duration retention_min() const { return retention_min_; }
  [[nodiscard]] bool had_retention() const { return had_retention_; }

 private:
  const TopicMessage* Add(TopicMessage message);

  const std::string name_;
  const ReportFailure fail_;
  std::map<std::uint64_t, TopicMessage> messages_;  // by id
  std::map<std::uint64_t, std::uint64_t> public_ids_;
  std::map<std::string, Time> pending_publishes_;  // time of the request, by data
  Duration retention_min_ = absl::InfiniteDuration();
  bool had_retention_ = false;
};

/// Attributes that the service adds when it forwards a message to a dead letter topic.
inline constexpr char kDeadLetterSource[] = "CloudPubSubDeadLetterSourceSubscription";
inline constexpr char kDeadLetterAttempts[] = "CloudPubSubDeadLetterSourceDeliveryCount";
inline constexpr char kDeadLetterPrefix[] = "CloudPubSubDeadLetterSource";

}  // namespace sluice::sim

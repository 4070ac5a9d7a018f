// SPDX-License-Identifier: Apache-2.0
#pragma once

// Learns which messages are the originals and copies of the messages that an erasure names, and
// which parts of which topics remain to be read.
//
// A dead letter names the message that failed, and a later copy also names its first original
// (base/dead_letter_attributes.h). Clients publish dead letters too, so these links can be forged,
// and a true copy can differ from its original. A message that names a member is a member whatever
// it contains, because a forger then loses only the forgery. In the other direction, a forgery
// would erase someone else's message, so those links lead only to messages with the same content.
//
// Threading: one thread at a time.

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/messages/batch.h"
#include "core/messages/explain_types.h"
#include "core/messages/requests.h"

namespace sluice::admin {

class MessageFamily {
 public:
  explicit MessageFamily(const std::vector<core::SubscriptionStats>& subscriptions);

  /// Adds a message that the caller wants erased, whether or not it is still stored.
  void Request(const core::TopicMessage& message);
  /// Adds another id of a member, for which the server itself vouches.
  void AddMove(const core::TopicMessage& member, const core::TopicMessage& other);
  /// Adds the message if it is a member, and learns from it.
  void Consider(const TopicName& topic, const core::BatchedMessage& message);

  /// The topics that can hold members, in the order of their discovery. The list only grows.
  [[nodiscard]] const std::vector<TopicName>& topics() const { return topics_; }
  /// If the topic must be read (again) from an earlier place, returns the id before that place.
  std::optional<core::MessageId> TakeRewind(const TopicName& topic);
  [[nodiscard]] bool needs_rewind() const { return !rewinds_.empty(); }
  /// Returns the messages to erase that have been added since the last call.
  std::vector<core::TopicMessage> TakeNewMembers();
  /// Whether a requested message has led to one that is stored.
  [[nodiscard]] bool WasFound(const core::TopicMessage& message) const;
  /// The full names of the messages that a member's links lead to, but whose content differs.
  [[nodiscard]] std::vector<std::string> DifferingNames() const;

 private:
  /// What is known about a message that is a member, or that a member names.
  struct Relative {
    /// Whether it is a member that has not been read, so that any content may be its own.
    bool has_any_content = false;
    std::set<std::string> contents;  // otherwise, the digests for which links are trusted
    bool is_member = false;
    bool is_found = false;  // whether it has been read, or a member that names it
    std::set<core::TopicMessage> moves;
  };

  /// The messages that the attributes of a message of `topic` name as its originals.
  [[nodiscard]] std::vector<core::TopicMessage> OriginalsOf(const TopicName& topic,
                                                            const core::MessageView& message) const;
  void AddMember(const core::TopicMessage& message, Relative& relative);
  /// Has the topic read from `message` on, and its dead letter topics from their beginning.
  void Search(const core::TopicMessage& message);
  void SearchDeadLetters(const TopicName& topic);
  void Rewind(const TopicName& topic, core::MessageId after);

  std::map<SubscriptionName, TopicName> topic_of_;
  std::map<TopicName, std::set<TopicName>> dead_letter_topics_;
  std::map<core::TopicMessage, Relative> relatives_;
  std::set<core::TopicMessage> differing_;  // some may have become members since
  std::vector<core::TopicMessage> new_members_;
  std::vector<TopicName> topics_;
  std::map<TopicName, core::MessageId> rewinds_;
};

}  // namespace sluice::admin

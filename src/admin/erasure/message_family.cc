// SPDX-License-Identifier: Apache-2.0
#include "admin/erasure/message_family.h"

#include <algorithm>
#include <array>
#include <utility>

#include "admin/messages/message_call.h"
#include "base/dead_letter_attributes.h"
#include "base/sha256.h"
#include "base/text.h"

namespace sluice::admin {
namespace {

/// Besides those with a prefix, the attributes that the server and our consumer add, change or
/// remove on the way.
constexpr std::array<std::string_view, 6> kAttributesOfTheWay = {kDeadLetterReasonAttribute,
                                                                 kOriginalMessageAttribute,
                                                                 "partition-key",
                                                                 "pubsub-delivery-attempt",
                                                                 "traceparent",
                                                                 "tracestate"};

std::string ContentDigest(const core::MessageView& message) {
  std::map<std::string_view, std::string_view> attributes;
  message.ForEachAttribute([&attributes](std::string_view key, std::string_view value) {
    if (!key.starts_with(kDeadLetterAttributePrefix) && !key.starts_with("googclient_") &&
        !std::ranges::contains(kAttributesOfTheWay, key)) {
      attributes.emplace(key, value);
    }
  });
  std::string text = Sha256Hex(message.data());
  for (const auto& [key, value] : attributes)
    text += fmt::format("{}:{}{}:{}", key.size(), key, value.size(), value);
  return Sha256Hex(text);
}

std::optional<core::TopicMessage> ParseOriginalMessage(std::string_view value) {
  const std::size_t infix = value.rfind(kOriginalMessageInfix);
  if (infix == std::string_view::npos) return std::nullopt;
  StatusOr<TopicName> topic = TopicName::Parse(value.substr(0, infix));
  const auto id = ParseNumber<core::MessageId>(value.substr(infix + kOriginalMessageInfix.size()));
  if (!topic.ok() || !id) return std::nullopt;
  return core::TopicMessage{*std::move(topic), *id};
}

}  // namespace

MessageFamily::MessageFamily(const std::vector<core::SubscriptionStats>& subscriptions) {
  for (const core::SubscriptionStats& each : subscriptions) {
    topic_of_.emplace(each.name, each.topic);
    if (each.dead_letter_topic) dead_letter_topics_[each.topic].insert(*each.dead_letter_topic);
  }
}

void MessageFamily::Request(const core::TopicMessage& message) {
  Relative& relative = relatives_[message];
  if (relative.is_member) return;
  relative.has_any_content = true;
  AddMember(message, relative);
  Search(message);
}

void MessageFamily::AddMove(const core::TopicMessage& member, const core::TopicMessage& other) {
  Relative& relative = relatives_[member];
  relative.moves.insert(other);
  Relative& moved = relatives_[other];
  if (moved.is_member) return;
  moved.has_any_content = relative.has_any_content;
  moved.contents = relative.contents;
  AddMember(other, moved);
  Search(other);
}

void MessageFamily::Consider(const TopicName& topic, const core::BatchedMessage& message) {
  const core::TopicMessage own{topic, message.id};
  const std::vector<core::TopicMessage> originals = OriginalsOf(topic, message.view());
  std::string content;
  bool is_of_member = false;
  bool has_same_content = false;
  const auto compare = [&](const core::TopicMessage& link) {
    const auto found = relatives_.find(link);
    if (found == relatives_.end()) return;
    Relative& relative = found->second;
    if (content.empty()) content = ContentDigest(message.view());
    relative.is_found |= relative.is_member;
    is_of_member |= relative.is_member;
    has_same_content |= relative.has_any_content || relative.contents.contains(content);
  };
  compare(own);
  std::ranges::for_each(originals, compare);
  if (!is_of_member && !has_same_content) {
    if (!content.empty()) differing_.insert(own);
    return;
  }

  Relative& self = relatives_[own];
  if (!self.is_member) SearchDeadLetters(topic);
  self.is_found = true;
  AddMember(own, self);
  if (!has_same_content) return;  // so its other links could lead to anyone's message
  self.has_any_content = false;
  self.contents.insert(content);
  for (const core::TopicMessage& link : originals) {
    Relative& original = relatives_[link];
    original.is_found = true;
    // The content of a member is settled by reading it, and not by what others claim.
    if (!original.is_member && original.contents.insert(content).second) Search(link);
  }
}

std::optional<core::MessageId> MessageFamily::TakeRewind(const TopicName& topic) {
  const auto rewind = rewinds_.extract(topic);
  return rewind ? std::optional(rewind.mapped()) : std::nullopt;
}

std::vector<core::TopicMessage> MessageFamily::TakeNewMembers() {
  return std::exchange(new_members_, {});
}

bool MessageFamily::WasFound(const core::TopicMessage& message) const {
  std::set<core::TopicMessage> visited{message};
  for (std::vector<core::TopicMessage> open{message}; !open.empty();) {
    const Relative& relative = relatives_.at(open.back());
    open.pop_back();
    if (relative.is_found) return true;
    for (const core::TopicMessage& other : relative.moves) {
      if (visited.insert(other).second) open.push_back(other);
    }
  }
  return false;
}

std::vector<std::string> MessageFamily::DifferingNames() const {
  std::vector<std::string> names;
  for (const core::TopicMessage& message : differing_) {
    const auto relative = relatives_.find(message);
    if (relative == relatives_.end() || !relative->second.is_member)
      names.push_back(
          fmt::format("{}{}{}", message.topic.ToString(), kOriginalMessageInfix, message.id));
  }
  return names;
}

std::vector<core::TopicMessage> MessageFamily::OriginalsOf(const TopicName& topic,
                                                           const core::MessageView& message) const {
  std::vector<core::TopicMessage> originals;
  if (message.FindAttribute(kDeadLetterSubscriptionAttribute)) {
    // What looks like a dead letter counts only in a topic that gets dead letters from its source.
    const std::optional<SubscriptionName> source = SourceOfLetter(message);
    const auto source_topic = source ? topic_of_.find(*source) : topic_of_.end();
    if (source_topic == topic_of_.end()) return {};
    const auto targets = dead_letter_topics_.find(source_topic->second);
    if (targets == dead_letter_topics_.end() || !targets->second.contains(topic)) return {};
    const std::string_view id = message.FindAttribute(kDeadLetterMessageIdAttribute).value_or("");
    if (const auto number = ParseNumber<core::MessageId>(id))
      originals.push_back({source_topic->second, *number});
  }
  const std::string_view first = message.FindAttribute(kOriginalMessageAttribute).value_or("");
  if (auto original = ParseOriginalMessage(first)) originals.push_back(*std::move(original));
  return originals;
}

void MessageFamily::AddMember(const core::TopicMessage& message, Relative& relative) {
  if (!std::exchange(relative.is_member, true)) new_members_.push_back(message);
}

void MessageFamily::Search(const core::TopicMessage& message) {
  Rewind(message.topic, std::max<core::MessageId>(message.id, 1) - 1);
  SearchDeadLetters(message.topic);
}

void MessageFamily::SearchDeadLetters(const TopicName& topic) {
  std::set<TopicName> visited;
  for (std::vector<TopicName> open{topic}; !open.empty();) {
    const auto targets = dead_letter_topics_.find(open.back());
    open.pop_back();
    if (targets == dead_letter_topics_.end()) continue;
    for (const TopicName& target : targets->second) {
      if (!visited.insert(target).second) continue;
      Rewind(target, 0);
      open.push_back(target);
    }
  }
}

void MessageFamily::Rewind(const TopicName& topic, core::MessageId after) {
  if (std::ranges::find(topics_, topic) == topics_.end()) topics_.push_back(topic);
  core::MessageId& rewind = rewinds_.try_emplace(topic, after).first->second;
  rewind = std::min(rewind, after);
}

}  // namespace sluice::admin

// SPDX-License-Identifier: Apache-2.0
#include "core/messages/dead_letter_counts.h"

#include <optional>

#include "base/dead_letter_attributes.h"

namespace sluice::core {
namespace {

// Returns the subscription that the attributes of a dead letter name as its origin.
std::optional<SubscriptionName> SourceNameOf(const MessageView& message) {
  const auto id = message.FindAttribute(kDeadLetterSubscriptionAttribute);
  const auto project = id ? message.FindAttribute(kDeadLetterProjectAttribute) : std::nullopt;
  if (!project) return std::nullopt;
  SubscriptionName name;
  name.project = *project;
  name.id = *id;
  return name;
}

bool IsDeadLetterTopicOf(const SubscriptionState& source, const TopicName& topic) {
  const auto& policy = source.resource.config.dead_letters;
  return policy && policy->topic == topic;
}

}  // namespace

SubscriptionState* FindSourceOfLetter(const MessageState& s, const TopicName& topic,
                                      const MessageView& message) {
  const std::optional<SubscriptionName> name = SourceNameOf(message);
  const auto found = name ? s.subscriptions.find(*name) : s.subscriptions.end();
  if (found == s.subscriptions.end()) return nullptr;
  SubscriptionState& source = *found->second;
  return IsDeadLetterTopicOf(source, topic) ? &source : nullptr;
}

void CountPublishedDeadLetters(MessageState& s, const TopicName& topic,
                               const MessagePayload& messages) {
  for (std::size_t i = 0; i < messages.count(); ++i) {
    SubscriptionState* const source = FindSourceOfLetter(s, topic, messages.At(i));
    if (source == nullptr) continue;
    ++source->dead_lettered_by_clients;
    if (s.topics.at(topic)->readers.empty()) ++source->dead_lettered_unread;
    ReportUnreadDeadLetters(s, *source);
  }
}

void ReportUnreadDeadLetters(MessageState& s, SubscriptionState& subscription) {
  const auto& policy = subscription.resource.config.dead_letters;
  const auto topic = policy ? s.topics.find(policy->topic) : s.topics.end();
  const bool is_unread = topic != s.topics.end() && topic->second->readers.empty();
  if (is_unread && !subscription.is_unread_reported) {
    s.effects.unread_dead_letters.push_back({subscription.resource.name, policy->topic});
  }
  subscription.is_unread_reported = is_unread;
}

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#include "core/messages/dead_letter_counts.h"

#include "base/dead_letter_attributes.h"

namespace sluice::core {

void CountPublishedDeadLetters(MessageState& s, const TopicName& topic,
                               const MessagePayload& messages) {
  for (std::size_t i = 0; i < messages.count(); ++i) {
    const MessageView message = messages.At(i);
    const auto id = message.FindAttribute(kDeadLetterSubscriptionAttribute);
    const auto project = id ? message.FindAttribute(kDeadLetterProjectAttribute) : std::nullopt;
    if (!project) continue;
    SubscriptionName name;
    name.project = *project;
    name.id = *id;
    const auto found = s.subscriptions.find(name);
    if (found == s.subscriptions.end()) continue;
    SubscriptionState& source = *found->second;
    const auto& policy = source.resource.config.dead_letters;
    if (!policy || policy->topic != topic) continue;
    ++source.dead_lettered_by_clients;
    if (s.topics.at(topic)->readers.empty()) ++source.dead_lettered_unread;
    ReportUnreadDeadLetters(s, source);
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

// SPDX-License-Identifier: Apache-2.0
#include "core/messages/dead_letter_counts.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "base/dead_letter_attributes.h"

namespace sluice::core {
namespace {

constexpr std::size_t kLetterSourcesMax = 100;  // of one topic
constexpr std::size_t kLetterRangesMax = 16;    // of one source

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
    TopicState& target = *s.topics.at(topic);
    NoteDeadLetterSource(target, target.extent.end + 1 + i, messages.At(i));
    if (target.readers.empty()) ++source->dead_lettered_unread;
    ReportUnreadDeadLetters(s, *source);
  }
}

void NoteDeadLetterSource(TopicState& topic, MessageSequence sequence, const MessageView& message) {
  const std::optional<SubscriptionName> name = SourceNameOf(message);
  if (!name) return;
  auto& sources = topic.dead_letters_by_source;
  if (sources.size() == kLetterSourcesMax && !sources.contains(*name)) {
    sources.erase(std::ranges::min_element(
        sources, {}, [](const auto& source) { return source.second.back().last; }));
  }
  std::vector<SequenceRange>& ranges = sources[*name];
  const auto at = std::ranges::lower_bound(ranges, sequence - 1, {}, &SequenceRange::last);
  if (at != ranges.end() && at->first <= sequence) {
    at->last = std::max(at->last, sequence);
    return;
  }
  ranges.insert(at, {sequence, sequence});
  if (ranges.size() > kLetterRangesMax) ranges.erase(ranges.begin());
}

std::vector<SubscriptionName> DeadLetterSourcesOf(MessageState& s,
                                                  const SubscriptionState& holder) {
  const auto is_in_backlog = [&](const SequenceRange& range) {
    const MessageSequence first = holder.machine->done().NextMissing(range.first);
    if (first > std::min(range.last, holder.machine->topic_end())) return false;
    if (holder.filter.matches_everything()) return true;
    const MessageBatch* batch = s.ledger.FindBatch(holder.topic.incarnation, first);
    return batch != nullptr && holder.IsWanted(batch->At(first));
  };
  std::vector<SubscriptionName> sources;
  for (const auto& [name, ranges] : holder.topic.dead_letters_by_source) {
    if (std::ranges::any_of(ranges, is_in_backlog)) sources.push_back(name);
  }
  return sources;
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

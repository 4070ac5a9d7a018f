// SPDX-License-Identifier: Apache-2.0
#include "core/messages/letter_copies.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include "core/messages/dead_letters.h"

namespace sluice::core {
namespace {

// These two bound the cost of a subscription's statistics.
constexpr std::size_t kComparedHoldersMax = 8;  // the oldest subscriptions of the topic
constexpr int kCountedStretchesMax = 1000;
constexpr std::size_t kRedrivenRangesMax = 10'000;  // of one topic

auto ComparedHolders(const TopicState& topic) {
  return topic.readers | std::views::values | std::views::take(kComparedHoldersMax);
}

/// A redrive from such a subscription would take the dead letter away from its subscriber.
bool HasSubscriber(const SubscriptionState& sub) {
  return sub.resource.config.push || !sub.receivers.empty() || sub.stats().acknowledged > 0;
}

bool ComesBefore(const SubscriptionState& a, const SubscriptionState& b) {
  if (a.resource.name.project != b.resource.name.project) return false;
  if (a.resource.config.filter != b.resource.config.filter) return a.filter.matches_everything();
  if (HasSubscriber(a) != HasSubscriber(b)) return HasSubscriber(b);
  return a.resource.incarnation < b.resource.incarnation;
}

}  // namespace

bool HasSeenLetters(const TopicState& topic) {
  return topic.last_dead_letter > 0 || !topic.dead_letters_by_source.empty();
}

LetterCopy LetterCopyOf(const SubscriptionState& holder, MessageSequence sequence,
                        const MessageView& message) {
  const TopicState& topic = holder.topic;
  if (topic.redriven_letters.Contains(sequence)) return LetterCopy::kRedriven;
  if (!HasSeenLetters(topic) && !IsDeadLetter(message)) return LetterCopy::kOnly;
  bool has_left_another = false;
  for (const SubscriptionState* other : ComparedHolders(topic)) {
    if (other->machine->done().Contains(sequence)) {
      has_left_another |=
          sequence > other->earlier_messages && !HasSubscriber(*other) && other->IsWanted(message);
    } else if (ComesBefore(*other, holder)) {
      return LetterCopy::kHeldElsewhere;
    }
  }
  return has_left_another && sequence <= topic.redrives_forgotten_through
             ? LetterCopy::kMaybeRedriven
             : LetterCopy::kOnly;
}

std::uint64_t CountDuplicateLetters(const SubscriptionState& holder, MessageSequence oldest) {
  std::vector<const SequenceSet*> done_before;
  for (const SubscriptionState* other : ComparedHolders(holder.topic)) {
    if (ComesBefore(*other, holder)) done_before.push_back(&other->machine->done());
  }
  const SequenceSet& redriven = holder.topic.redriven_letters;
  const SequenceSet& done = holder.machine->done();
  const MessageSequence end = holder.machine->topic_end() + 1;
  std::uint64_t count = 0;
  MessageSequence at = oldest;
  // Each step passes a stretch that has only duplicates, or none.
  for (int step = 0; step < kCountedStretchesMax && at < end; ++step) {
    MessageSequence duplicates_end = redriven.NextMissing(at);
    MessageSequence next_duplicate = redriven.NextContained(at);
    for (const SequenceSet* other : done_before) {
      duplicates_end = std::max(duplicates_end, other->NextContained(at));
      next_duplicate = std::min(next_duplicate, other->NextMissing(at));
    }
    const bool are_duplicates = duplicates_end > at;
    const MessageSequence stop =
        std::min({are_duplicates ? duplicates_end : next_duplicate, done.NextContained(at), end});
    if (are_duplicates) count += stop - at;
    at = done.NextMissing(stop);
  }
  return count;
}

void NoteLetterRedriven(TopicState& topic, MessageSequence letter) {
  if (topic.redriven_letters.range_count() == kRedrivenRangesMax) {
    const std::vector<SequenceRange> ranges = topic.redriven_letters.Ranges();
    const std::size_t forgotten = ranges.size() / 2;
    topic.redrives_forgotten_through =
        std::max(topic.redrives_forgotten_through, ranges[forgotten - 1].last);
    topic.redriven_letters = {};
    for (const SequenceRange& range : ranges | std::views::drop(forgotten))
      topic.redriven_letters.Add(range);
  }
  topic.redriven_letters.Add({letter, letter});
}

}  // namespace sluice::core

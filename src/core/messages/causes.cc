// SPDX-License-Identifier: Apache-2.0
#include "core/messages/causes.h"

#include <algorithm>
#include <string>

#include "core/cold_read.h"
#include "core/messages/topic_messages.h"

namespace sluice::core {
namespace {

// The overview explains many subscriptions at once.
constexpr int kSampledMessagesMax = 250;
constexpr std::size_t kPushFailuresListedMax = 10;
constexpr Duration kSampleLoadWait = absl::Seconds(2);
// A single failure is routine: a receiver stopped, or its lease expired.
constexpr std::int32_t kRepeatedFailuresMin = 2;
// So are one or two bad messages in a quiet subscription.
constexpr std::uint64_t kRecentDeadLettersMin = 3;
constexpr Duration kLongLeaseMin = absl::Minutes(1);

using LeasePlace = SubscriptionMachine::MessageLocation::Place;

bool MayBeTooLarge(const SubscriptionState& sub, const SubscriptionMachine::WorstMessage& message) {
  return !sub.resource.config.push && message.unread_bytes > kReceivableBytesMax;
}

// Null: not in memory.
const MessageBatch* FindResident(MessageState& s, const TopicState& topic,
                                 MessageSequence sequence) {
  return IsStored(topic, sequence) ? s.ledger.FindBatch(topic.incarnation, sequence) : nullptr;
}

// Counts the messages of the key among the next fresh ones.
std::uint64_t CountFreshOfKey(MessageState& s, const SubscriptionState& sub,
                              const FailingMessage& failing) {
  const SubscriptionMachine& machine = *sub.machine;
  std::uint64_t count = 0;
  MessageSequence at = std::max(machine.cursor() - 1, failing.sequence);
  for (int i = 0; i < kSampledMessagesMax; ++i) {
    at = machine.done().NextMissing(at + 1);
    if (at > machine.topic_end()) break;
    const MessageBatch* batch = FindResident(s, sub.topic, at);
    if (batch == nullptr) break;
    const MessageView message = batch->At(at);
    const bool is_fresh =
        machine.Locate(at).place == SubscriptionMachine::MessageLocation::Place::kFresh;
    if (is_fresh && message.ordering_key() == failing.ordering_key && sub.IsWanted(message))
      ++count;
  }
  return count;
}

std::optional<FailingMessage> FailingMessageOf(
    MessageState& s, const SubscriptionState& sub,
    const std::optional<SubscriptionMachine::WorstMessage>& worst) {
  if (!worst) return std::nullopt;
  FailingMessage failing{worst->sequence, worst->failures, std::string(worst->ordering_key),
                         worst->held_behind, sub.topic.ids.IdOf(worst->sequence)};
  failing.unread_bytes = worst->unread_bytes;
  failing.may_be_too_large = MayBeTooLarge(sub, *worst);
  if (!failing.ordering_key.empty()) failing.blocked += CountFreshOfKey(s, sub, failing);
  return failing;
}

bool IsStillLeased(const SubscriptionState& sub, const WatchedLease& lease) {
  if (lease.sequence == 0) return false;
  const SubscriptionMachine::MessageLocation location = sub.machine->Locate(lease.sequence);
  return location.place == LeasePlace::kLeased && location.failures == lease.failures;
}

bool MakesDeadLetters(const SubscriptionState& sub) {
  const MessageOutcomes recent = sub.recent_outcomes.Of(sub.outcomes());
  return recent.dead_letters >= kRecentDeadLettersMin && recent.dead_letters * 2 > recent.ended;
}

}  // namespace

std::optional<FailingMessage> FindFailingMessage(MessageState& s, const SubscriptionState& sub) {
  return FailingMessageOf(s, sub, sub.machine->FindWorstMessage());
}

std::optional<FailingMessage> FindBlockingMessage(MessageState& s, const SubscriptionState& sub) {
  if (!sub.resource.config.is_ordered) return std::nullopt;
  return FailingMessageOf(s, sub, sub.machine->FindWorstBlocker(kSampledMessagesMax));
}

std::optional<HeldKey> FindHeldKey(MessageState& s, const SubscriptionState& sub) {
  for (const WatchedLease* lease : {&sub.lease_after_removal, &sub.oldest_lease}) {
    const bool follows_removal = lease->removed != 0;
    if (!IsStillLeased(sub, *lease) || (!follows_removal && s.now - lease->since < kLongLeaseMin))
      continue;
    const auto message = FailingMessageOf(s, sub, sub.machine->Describe(lease->sequence));
    if (message && (follows_removal || message->blocked > 0))
      return HeldKey{*message, lease->since, lease->removed};
  }
  return std::nullopt;
}

void WatchProgress(const MessageState& s, SubscriptionState& sub) {
  sub.recent_outcomes.Observe(sub.outcomes(), s.now);
  if (!sub.resource.config.is_ordered || IsStillLeased(sub, sub.oldest_lease)) return;
  const MessageSequence oldest = sub.machine->done().NextMissing(1);
  const SubscriptionMachine::MessageLocation location = sub.machine->Locate(oldest);
  // The server itself knows when a push has failed.
  const bool is_watched = location.place == LeasePlace::kLeased && !sub.resource.config.push;
  sub.oldest_lease = {is_watched ? oldest : 0, location.failures, s.now};
}

void WatchRemoval(const MessageState& s, SubscriptionState& sub, MessageSequence sequence) {
  const SubscriptionMachine& machine = *sub.machine;
  if (sub.resource.config.push || machine.Locate(sequence).place != LeasePlace::kLeased) return;
  if (const MessageSequence next = machine.NextOfKey(sequence); next != 0) {
    sub.lease_after_removal = {next, machine.Locate(next).failures, s.now,
                               sub.topic.ids.IdOf(sequence)};
  }
}

std::uint64_t CountExcluded(const SubscriptionState& sub) {
  const FilterRecord& record = sub.filter_record;
  if (record.has_matched || !record.may_have_matched || sub.machine->held_count() > 0) return 0;
  const SequenceSet& done = sub.machine->done();
  const MessageSequence oldest = done.NextMissing(1);
  if (oldest > record.seen_through) return 0;
  return record.seen_through + 1 - oldest - done.CountWithin({oldest, record.seen_through});
}

SubscriptionTroubles FindTroubles(MessageState& s, const SubscriptionState& sub) {
  if (sub.resource.is_detached) return {.is_detached = true};
  const SubscriptionMachine& machine = *sub.machine;
  const FilterRecord& filter = sub.filter_record;
  SubscriptionTroubles found{.is_filter_unmatched = filter.drops_all(),
                             .is_topic_deleted = sub.resource.is_topic_deleted,
                             .makes_dead_letters = MakesDeadLetters(sub)};
  if (machine.backlog() == 0) return found;
  found.is_filter_unmatched |= !filter.has_matched && !filter.may_have_matched &&
                               !sub.filter.matches_everything() && machine.held_count() == 0;
  found.is_damaged = sub.topic.damage && sub.load_needed_at == sub.topic.damage->first;
  const std::optional<SubscriptionMachine::WorstMessage> worst = machine.FindWorstMessage();
  found.has_failing_message =
      worst && (worst->failures >= kRepeatedFailuresMin || MayBeTooLarge(sub, *worst));
  found.are_pushes_failing = sub.resource.config.push && sub.push_failure &&
                             (sub.pushes_failed_in_row > 0 ||
                              (found.has_failing_message &&
                               sub.push_failure->message == sub.topic.ids.IdOf(worst->sequence)));
  found.is_key_blocked =
      worst && !found.has_failing_message &&
      (FailingMessageOf(s, sub, worst)->blocked > 0 || FindBlockingMessage(s, sub).has_value());
  found.is_key_blocked |= !found.has_failing_message && FindHeldKey(s, sub).has_value();
  return found;
}

Status SampleFilter(MessageState& s, SubscriptionState& sub) {
  const SubscriptionMachine& machine = *sub.machine;
  FilterRecord& record = sub.filter_record;
  // Held messages have matched, perhaps in an earlier process.
  record.has_matched |= sub.filter.matches_everything() || machine.held_count() > 0;
  for (int i = 0; i < kSampledMessagesMax && !record.has_matched; ++i) {
    const MessageSequence next = machine.done().NextMissing(record.seen_through + 1);
    if (next > machine.topic_end()) break;
    if (const MessageBatch* batch = FindResident(s, sub.topic, next)) {
      const MessageView message = batch->At(next);
      sub.NoteFiltering(next, message, sub.IsWanted(message));
      continue;
    }
    if (!sub.filter_load_until) sub.filter_load_until = s.now + kSampleLoadWait;
    // The time limit keeps a subscription explainable when its messages cannot be read.
    if (record.dropped > 0 || *sub.filter_load_until <= s.now || !IsStored(sub.topic, next)) break;
    RequestLoad(s, sub.topic, next);
    return ColdRead();
  }
  return absl::OkStatus();
}

std::vector<PushFailure> LatestPushFailures(const MessageState& s, const SubscriptionState& sub,
                                            std::optional<MessageId> message) {
  std::vector<PushFailure> failures;
  const auto* recent = s.push_failures.Find(sub.resource.incarnation);
  if (recent == nullptr) return failures;
  for (auto at = recent->rbegin(); at != recent->rend() && failures.size() < kPushFailuresListedMax;
       ++at) {
    if (!message || at->item.message == *message) failures.push_back(at->item);
  }
  return failures;
}

}  // namespace sluice::core

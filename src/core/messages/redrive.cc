// SPDX-License-Identifier: Apache-2.0
// What an operator can do with single messages of a backlog: return dead letters to their
// subscription, and delete, set aside or retry messages.
#include <algorithm>
#include <utility>

#include "base/dead_letter_attributes.h"
#include "core/messages/causes.h"
#include "core/messages/dead_letters.h"
#include "core/messages/letter_copies.h"
#include "core/messages/lookup.h"
#include "core/messages/machine.h"
#include "core/messages/maintenance.h"
#include "core/messages/missing.h"
#include "core/messages/state.h"
#include "core/messages/topic_messages.h"

namespace sluice::core {
namespace {

StatusOr<SubscriptionState*> FindHolder(MessageState& s, const SubscriptionName& name,
                                        Incarnation incarnation) {
  SLUICE_ASSIGN_OR_RETURN(SubscriptionState * holder, FindAttached(s, name));
  if (holder->resource.incarnation == incarnation) return holder;
  return Missing(name.ToString(), "the subscription was deleted and created again");
}

// Returns the subscription if it can still receive messages through this topic.
StatusOr<SubscriptionState*> FindSource(MessageState& s, const SubscriptionName& name,
                                        const TopicName& topic) {
  SLUICE_ASSIGN_OR_RETURN(SubscriptionState * source, FindAttached(s, name));
  if (source->topic.topic && source->resource.topic == topic) return source;
  return FailedPrecondition("topic \"{}\" of subscription \"{}\" was deleted", topic.ToString(),
                            name.ToString());
}

// Returns how many of the messages were leased.
std::size_t RemoveFromBacklog(MessageState& s, SubscriptionState& sub,
                              const std::vector<MessageSequence>& sequences) {
  const std::size_t leased_before = sub.machine->leased_count();
  SequenceSet removed;  // consecutive messages are recorded as one range
  for (const MessageSequence sequence : sequences) {
    removed.Add({sequence, sequence});
    WatchRemoval(s, sub, sequence);
  }
  for (const SequenceRange& range : removed.Ranges()) sub.machine->Drop(range);
  RecordUse(s, sub);
  ReleaseEarly(s, sub);
  MarkDue(s, sub);
  return leased_before - sub.machine->leased_count();
}

// Returns the subscription's dead letter topic, unless that topic would lose every message.
StatusOr<TopicState*> FindKeepingTopic(MessageState& s, const SubscriptionState& sub) {
  const auto& policy = sub.resource.config.dead_letters;
  if (!policy) {
    return FailedPrecondition(
        "subscription \"{}\" has no dead letter topic, so the message would be lost; give it one "
        "first, or delete the message",
        sub.full_name);
  }
  const auto found = s.topics.find(policy->topic);
  if (found == s.topics.end()) {
    return FailedPrecondition(
        "dead letter topic \"{}\" was deleted, so the message would be lost; create the topic "
        "again, with a subscription",
        policy->topic.ToString());
  }
  if (!KeepsMessages(s, *found->second)) {
    return FailedPrecondition(
        "dead letter topic \"{}\" has no subscription, so the message would be lost; create one "
        "first",
        policy->topic.ToString());
  }
  return found->second;
}

RetryOutcome RetryNow(SubscriptionState& sub, MessageSequence sequence) {
  if (!IsInBacklog(sub, sequence)) return RetryOutcome::kNotFound;
  const SubscriptionMachine::MessageLocation location = sub.machine->Locate(sequence);
  if (location.place == SubscriptionMachine::MessageLocation::Place::kLeased) {
    return RetryOutcome::kLeased;
  }
  if (location.is_dead_letter_pending) return RetryOutcome::kForwarding;
  if (location.behind != 0) return RetryOutcome::kBehindKey;
  if (location.failures == 0) return RetryOutcome::kNotFailed;
  sub.machine->EndBackoff(sequence);
  return RetryOutcome::kReady;
}

bool IsDeadLetterAttribute(std::string_view key) {
  return key.starts_with(kDeadLetterAttributePrefix) || key == kDeadLetterReasonAttribute ||
         key == kOriginalMessageAttribute;
}

// `first` is the result of FirstOriginalOf.
bool IsOriginalWanted(const SubscriptionState& source, const MessageView& letter,
                      std::string_view first) {
  return source.filter.Matches([&](std::string_view key) -> std::optional<std::string_view> {
    if (key == kOriginalMessageAttribute && !first.empty()) return first;
    return IsDeadLetterAttribute(key) ? std::nullopt : letter.FindAttribute(key);
  });
}

void WriteOriginal(const MessageView& letter, std::string_view first, MessageWriter* writer) {
  writer->Begin(letter.ordering_key());
  letter.ForEachAttribute([writer](std::string_view key, std::string_view value) {
    if (!IsDeadLetterAttribute(key)) writer->Attribute(key, value);
  });
  if (!first.empty()) writer->Attribute(kOriginalMessageAttribute, first);
  writer->End(letter.data());
}

void RememberRedrive(SubscriptionState& source, SequenceRange range) {
  constexpr std::size_t kRedrivesRememberedMax = 1000;
  std::vector<RedrivenMessages>& all = source.topic.redriven;
  if (!all.empty() && all.back().range.last + 1 == range.first &&
      all.back().subscription == source.resource.name) {
    all.back().range.last = range.last;
    return;
  }
  if (all.size() == kRedrivesRememberedMax) all.erase(all.begin());
  all.push_back({range, source.resource.name});
}

// Appends the messages to the topic; all its other subscriptions are done with them at once.
// Returns the first of them.
MessageSequence AppendFor(MessageState& s, SubscriptionState& source,
                          std::shared_ptr<const MessagePayload> messages) {
  const std::size_t count = messages->count();
  const MessageSequence first = AppendMessages(s, source.topic, std::move(messages));
  for (const auto& [incarnation, reader] : source.topic.readers) {
    if (reader == &source) continue;
    s.balance.accepted -= reader->machine->Drop({first, first + count - 1});
    reader->redriven_to_others += count;
  }
  RememberRedrive(source, {first, first + count - 1});
  return first;
}

// Makes both the dead letter and the message that became it point to the new message `id`.
void NoteRedrive(SubscriptionState& holder, MessageSequence letter, SubscriptionState& source,
                 MessageId id) {
  const MessageWait redrive{MessageWait::Reason::kRedriven, std::nullopt, id};
  const MessageId letter_id = holder.topic.ids.IdOf(letter);
  for (auto& [sequence, move] : source.recent_moves) {
    if (move.reason == MessageWait::Reason::kDeadLettered && move.other == letter_id)
      move = redrive;
  }
  NoteMove(holder, letter, redrive);
  NoteLetterRedriven(holder.topic, letter);
}

}  // namespace

StatusOr<std::variant<RemovalReport, SchemaCheckNeeded>> MessageMachine::Redrive(
    const SubscriptionName& name, const RedriveRequest& request, Time now) {
  MessageState& s = *state_;
  s.Observe(now);
  SLUICE_ASSIGN_OR_RETURN(SubscriptionState * holder, FindHolder(s, name, request.holder));
  SLUICE_ASSIGN_OR_RETURN(SubscriptionState * source, FindSource(s, request.source, request.topic));
  SLUICE_ASSIGN_OR_RETURN(auto needs, NeededSchemaCheck(s, source->topic, request.checked));
  if (needs) return *std::move(needs);
  RemovalReport report;
  MessageWriter originals;
  std::vector<MessageSequence> removed;
  for (const BatchedMessage& letter : request.letters) {
    const bool is_repeated = !removed.empty() && letter.sequence <= removed.back();
    const std::string first = FirstOriginalOf(letter.view(), request.topic);
    if (is_repeated || !IsInBacklog(*holder, letter.sequence)) {
      report.outcomes.push_back(RemovalOutcome::kNotFound);
    } else if (!request.repeats && holder->topic.redriven_letters.Contains(letter.sequence)) {
      report.outcomes.push_back(RemovalOutcome::kAlreadyRedriven);
    } else if (!IsOriginalWanted(*source, letter.view(), first)) {
      report.outcomes.push_back(RemovalOutcome::kFiltered);
    } else {
      report.outcomes.push_back(RemovalOutcome::kRemoved);
      WriteOriginal(letter.view(), first, &originals);
      removed.push_back(letter.sequence);
    }
  }
  if (removed.empty()) return report;
  MessageSequence next = AppendFor(s, *source, originals.Take());
  for (const MessageSequence letter : removed)
    NoteRedrive(*holder, letter, *source, source->topic.ids.IdOf(next++));
  s.balance.completed += removed.size();
  report.leased = RemoveFromBacklog(s, *holder, removed);
  return report;
}

StatusOr<RemovalReport> MessageMachine::DeleteMessages(const SubscriptionName& name,
                                                       Incarnation incarnation,
                                                       std::span<const MessageSequence> messages,
                                                       Time now, bool are_replaced) {
  MessageState& s = *state_;
  s.Observe(now);
  SLUICE_ASSIGN_OR_RETURN(SubscriptionState * holder, FindHolder(s, name, incarnation));
  RemovalReport report;
  std::vector<MessageSequence> removed;
  for (const MessageSequence sequence : messages) {
    const bool is_repeated = !removed.empty() && sequence <= removed.back();
    const bool is_found = !is_repeated && IsInBacklog(*holder, sequence);
    report.outcomes.push_back(is_found ? RemovalOutcome::kRemoved : RemovalOutcome::kNotFound);
    if (is_found) removed.push_back(sequence);
    if (is_found && are_replaced) NoteLetterRedriven(holder->topic, sequence);
  }
  holder->CountRemoval(RemovalCause::kMessageDeleted, removed.size());
  report.leased = RemoveFromBacklog(s, *holder, removed);
  return report;
}

StatusOr<RemovalReport> MessageMachine::SetAside(const SubscriptionName& name,
                                                 Incarnation incarnation,
                                                 std::span<const BatchedMessage> messages,
                                                 Time now) {
  MessageState& s = *state_;
  s.Observe(now);
  SLUICE_ASSIGN_OR_RETURN(SubscriptionState * sub, FindHolder(s, name, incarnation));
  SLUICE_ASSIGN_OR_RETURN(TopicState * target, FindKeepingTopic(s, *sub));
  RemovalReport report;
  std::vector<MessageSequence> removed;
  for (const BatchedMessage& message : messages) {
    const bool is_repeated = !removed.empty() && message.sequence <= removed.back();
    if (is_repeated || !IsInBacklog(*sub, message.sequence)) {
      report.outcomes.push_back(RemovalOutcome::kNotFound);
      continue;
    }
    auto letter =
        DeadLetterOf(*sub, message.batch, message.sequence,
                     sub->machine->Locate(message.sequence).failures, "set aside by an operator");
    if (!WouldKeep(s, *target, letter->At(0))) {
      report.outcomes.push_back(RemovalOutcome::kFiltered);
      continue;
    }
    AppendDeadLetter(*sub, message.sequence, *target, std::move(letter));
    report.outcomes.push_back(RemovalOutcome::kRemoved);
    removed.push_back(message.sequence);
  }
  sub->set_aside += removed.size();
  s.balance.completed += removed.size();
  report.leased = RemoveFromBacklog(s, *sub, removed);
  return report;
}

StatusOr<RetryReport> MessageMachine::RetryMessages(const SubscriptionName& name,
                                                    Incarnation incarnation,
                                                    std::span<const MessageSequence> messages,
                                                    Time now) {
  MessageState& s = *state_;
  s.Observe(now);
  SLUICE_ASSIGN_OR_RETURN(SubscriptionState * sub, FindHolder(s, name, incarnation));
  RetryReport report;
  for (const MessageSequence sequence : messages)
    report.outcomes.push_back(RetryNow(*sub, sequence));
  MarkDue(s, *sub);
  return report;
}

}  // namespace sluice::core

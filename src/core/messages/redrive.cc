// SPDX-License-Identifier: Apache-2.0
// Removes messages from a backlog: deletes them, or returns dead letters to their subscription.
#include <utility>

#include "base/dead_letter_attributes.h"
#include "core/messages/lookup.h"
#include "core/messages/machine.h"
#include "core/messages/maintenance.h"
#include "core/messages/missing.h"
#include "core/messages/state.h"
#include "core/messages/topic_messages.h"

namespace sluice::core {
namespace {

// The consumer library adds it to the dead letters that it publishes.
constexpr std::string_view kConsumerReasonAttribute = "dead-letter-reason";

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

bool IsInBacklog(const SubscriptionState& sub, MessageSequence sequence) {
  using Place = SubscriptionMachine::MessageLocation::Place;
  if (sequence == 0 || sequence > sub.machine->topic_end()) return false;
  const Place place = sub.machine->Locate(sequence).place;
  return place != Place::kDone && place != Place::kAcknowledged;
}

void RemoveFromBacklog(MessageState& s, SubscriptionState& sub,
                       const std::vector<MessageSequence>& sequences) {
  SequenceSet removed;  // consecutive messages are recorded as one range
  for (const MessageSequence sequence : sequences) removed.Add({sequence, sequence});
  for (const SequenceRange& range : removed.Ranges()) sub.machine->Drop(range);
  RecordUse(s, sub);
  ReleaseEarly(s, sub);
  MarkDue(s, sub);
}

bool IsDeadLetterAttribute(std::string_view key) {
  return key.starts_with(kDeadLetterAttributePrefix) || key == kConsumerReasonAttribute;
}

bool IsOriginalWanted(const SubscriptionState& source, const MessageView& letter) {
  return source.filter.Matches([&letter](std::string_view key) {
    return IsDeadLetterAttribute(key) ? std::nullopt : letter.FindAttribute(key);
  });
}

void WriteOriginal(const MessageView& letter, MessageWriter* writer) {
  writer->Begin(letter.ordering_key());
  letter.ForEachAttribute([writer](std::string_view key, std::string_view value) {
    if (!IsDeadLetterAttribute(key)) writer->Attribute(key, value);
  });
  writer->End(letter.data());
}

// Appends the messages to the topic; all its other subscriptions are done with them at once.
void AppendFor(MessageState& s, SubscriptionState& source,
               std::shared_ptr<const MessagePayload> messages) {
  const std::size_t count = messages->count();
  const MessageSequence first = AppendMessages(s, source.topic, std::move(messages));
  for (const auto& [incarnation, reader] : source.topic.readers) {
    if (reader == &source) continue;
    s.balance.accepted -= reader->machine->Drop({first, first + count - 1});
    reader->redriven_to_others += count;
  }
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
    if (is_repeated || !IsInBacklog(*holder, letter.sequence)) {
      report.outcomes.push_back(RemovalOutcome::kNotFound);
    } else if (!IsOriginalWanted(*source, letter.view())) {
      report.outcomes.push_back(RemovalOutcome::kFiltered);
    } else {
      report.outcomes.push_back(RemovalOutcome::kRemoved);
      WriteOriginal(letter.view(), &originals);
      removed.push_back(letter.sequence);
    }
  }
  if (removed.empty()) return report;
  AppendFor(s, *source, originals.Take());
  s.balance.completed += removed.size();
  RemoveFromBacklog(s, *holder, removed);
  return report;
}

StatusOr<RemovalReport> MessageMachine::DeleteMessages(const SubscriptionName& name,
                                                       Incarnation incarnation,
                                                       std::span<const MessageSequence> messages,
                                                       Time now) {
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
  }
  holder->CountRemoval(RemovalCause::kMessageDeleted, removed.size());
  RemoveFromBacklog(s, *holder, removed);
  return report;
}

}  // namespace sluice::core

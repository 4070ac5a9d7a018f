// SPDX-License-Identifier: Apache-2.0
#include "sim/message_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/dead_letter_attributes.h"

namespace sluice::sim {
namespace {

// Without the attributes that the service adds to dead letters.
Attributes OwnAttributes(const Attributes& attributes) {
  Attributes own = attributes;
  std::erase_if(own, [](const auto& each) { return each.first.starts_with(kDeadLetterPrefix); });
  own.erase(std::string(kOriginalMessageAttribute));
  return own;
}

}  // namespace

std::shared_ptr<TopicRecord> MessageChecker::AddTopic(const std::string& name) {
  return std::make_shared<TopicRecord>(name, fail_);
}

SubscriptionRecord* MessageChecker::AddSubscription(const std::string& name,
                                                    const std::shared_ptr<TopicRecord>& topic,
                                                    const core::SubscriptionConfig& config,
                                                    std::function<bool(const Attributes&)> matches,
                                                    Time issued) {
  subscriptions_.push_back(std::make_unique<SubscriptionRecord>(
      name, topic, config, std::move(matches), delays_, fail_, issued));
  subscriptions_.back()->DeadLettersKeptFrom(dead_letters_kept_from_);
  return subscriptions_.back().get();
}

void MessageChecker::DeadLettersKeptFrom(Time time) {
  dead_letters_kept_from_ = time;
  for (const auto& subscription : subscriptions_) subscription->DeadLettersKeptFrom(time);
}

// --- Messages ---

void MessageChecker::MessagePublished(const TopicRecord& topic, const TopicMessage& message) {
  for (const auto& subscription : subscriptions_) {
    if (subscription->topic().get() == &topic) subscription->MessagePublished(message);
  }
}

void MessageChecker::PublishAnswered(TopicRecord& topic, const SentMessage& message,
                                     std::uint64_t id, Time issued, Time now) {
  if (const TopicMessage* known = topic.PublishAnswered(message, id, issued, now)) {
    MessagePublished(topic, *known);
  }
}

void MessageChecker::CheckPublicId(TopicRecord& topic, std::uint64_t sequence,
                                   std::uint64_t public_id) {
  if (topic.SetPublicId(sequence, public_id) && !public_ids_.insert(public_id).second) {
    fail_(fmt::format("the public id {} was issued twice", public_id));
  }
}

const TopicMessage* MessageChecker::Identify(TopicRecord& topic, const ReceivedMessage& message) {
  const bool is_new = !topic.messages().contains(message.id);
  const TopicMessage* known = topic.Received(message);
  if (message.public_id != 0) CheckPublicId(topic, message.id, message.public_id);
  if (known == nullptr || !is_new) return known;
  MessagePublished(topic, *known);
  if (known->content.attributes.contains(kDeadLetterSource)) CheckDeadLetter(*known);
  return known;
}

void MessageChecker::Received(SubscriptionRecord& subscription,
                              const std::vector<ReceivedMessage>& messages,
                              const Receiver& receiver, Time now) {
  for (const ReceivedMessage& message : messages) {
    const TopicMessage* known = Identify(*subscription.topic(), message);
    if (known != nullptr) subscription.Delivered(*known, message, receiver, now);
  }
  subscription.CheckCredit(receiver, now);
}

void MessageChecker::Peeked(SubscriptionRecord& subscription,
                            const std::vector<ReceivedMessage>& messages) {
  for (const ReceivedMessage& message : messages) {
    const TopicMessage* known = Identify(*subscription.topic(), message);
    if (known != nullptr) subscription.Peeked(*known);
  }
}

// Checks a message of a dead letter topic against its source subscription.
void MessageChecker::CheckDeadLetter(const TopicMessage& dead_letter) {
  const SentMessage& content = dead_letter.content;
  const std::string source = content.attributes.at(kDeadLetterSource);
  // The latest subscription that had the name at that time.
  for (auto at = subscriptions_.rbegin(); at != subscriptions_.rend(); ++at) {
    SubscriptionRecord* subscription = at->get();
    if (subscription->name() != source || subscription->created_from() > dead_letter.earliest)
      continue;
    for (const auto& [id, message] : subscription->topic()->messages()) {
      if (message.content.data != content.data) continue;
      if (OwnAttributes(content.attributes) != OwnAttributes(message.content.attributes) ||
          content.key != message.content.key) {
        fail_(fmt::format("the dead letter {:.12} of {} differs from the original message",
                          content.data, source));
      }
      return subscription->DeadLettered(message, content.attributes.at(kDeadLetterAttempts),
                                        dead_letter.earliest);
    }
    return;  // the original is unknown: its publish had no reply, and it was never delivered
  }
  fail_(fmt::format("the dead letter {:.12} names {}, which never existed", content.data, source));
}

// --- Snapshots ---

void MessageChecker::SnapshotIssued(const std::string& name, const SubscriptionRecord& source,
                                    Time now) {
  snapshots_[name] = {source.topic(), now, source.CurrentExpectations(now)};
}

// The snapshot was taken at some time between request and reply.
void MessageChecker::SnapshotTaken(const std::string& name, const SubscriptionRecord& source,
                                   Time now) {
  snapshots_.at(name).taken_by = now;
  Expectations& expectations = snapshots_.at(name).expectations;
  const Expectations before = std::exchange(expectations, {});
  for (const auto& [id, expectation] : source.CurrentExpectations(now)) {
    const auto was = before.find(id);
    const bool was_forbidden = was != before.end() && was->second == Expectation::kForbidden;
    if (was_forbidden) {
      expectations[id] = Expectation::kForbidden;
    } else {
      expectations[id] =
          expectation == Expectation::kRequired ? Expectation::kRequired : Expectation::kAllowed;
    }
  }
}

bool MessageChecker::IsOfTopic(const std::string& snapshot,
                               const SubscriptionRecord& subscription) const {
  return snapshots_.at(snapshot).topic == subscription.topic();
}

void MessageChecker::SeekToSnapshotAnswered(SubscriptionRecord& subscription,
                                            const std::string& snapshot, Time now) {
  const Snapshot& taken = snapshots_.at(snapshot);
  Expectations expectations = taken.expectations;
  for (const auto& [id, message] : taken.topic->messages()) {
    // Messages published after the snapshot are unacknowledged. Others were in the topic, but no
    // client had seen them.
    expectations.try_emplace(
        id, message.earliest > taken.taken_by ? Expectation::kRequired : Expectation::kAllowed);
  }
  subscription.SeekAnswered(expectations, now);
}

// --- The end ---

void MessageChecker::ServerCrashed(Time now) {
  for (const auto& subscription : subscriptions_) subscription->ServerCrashed(now);
}

void MessageChecker::MachineSuspended(Duration span, Time now) {
  for (const auto& subscription : subscriptions_) subscription->MachineSuspended(span, now);
}

void MessageChecker::JournalAway(Duration span, Time now) {
  for (const auto& subscription : subscriptions_) subscription->JournalAway(span, now);
}

void MessageChecker::StallEnded(Duration span, Time now) {
  for (const auto& subscription : subscriptions_) subscription->StallEnded(span, now);
}

void MessageChecker::Drained(Time now) const {
  for (const auto& subscription : subscriptions_) subscription->Drained(now);
}

}  // namespace sluice::sim

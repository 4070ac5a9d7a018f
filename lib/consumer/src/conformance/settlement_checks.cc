// SPDX-License-Identifier: Apache-2.0
// What acknowledgements and returns do, and when messages are redelivered.
#include <utility>

#include "conformance/trial.h"

namespace sluice::consumer {
namespace {

using Needs = ConformanceCheck::Needs;

constexpr int kAttempts = 5;

// A subscription with a dead letter policy, and one of its dead letters, "dead".
Status BeginWithDeadLetters(Trial& trial) {
  SLUICE_RETURN_IF_ERROR(trial.CreateTopic("dead"));
  pubsub::Subscription dead;
  dead.set_name(trial.SubscriptionName("dead"));
  dead.set_topic(trial.TopicName("dead"));
  SLUICE_RETURN_IF_ERROR(trial.Subscribe(dead));
  pubsub::Subscription settings;
  settings.mutable_dead_letter_policy()->set_dead_letter_topic(trial.TopicName("dead"));
  settings.mutable_dead_letter_policy()->set_max_delivery_attempts(kAttempts);
  return trial.Begin(settings);
}

Status AcknowledgedMessagesAreGone(const ConformanceTarget& target) {
  Trial trial(target, "ack");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  SLUICE_RETURN_IF_ERROR(trial.PublishData({"one"}));
  {
    Inbox inbox(trial);
    SLUICE_ASSIGN_OR_RETURN(const Delivery got, inbox.Next());
    SLUICE_RETURN_IF_ERROR(ExpectEqual("attempt without a policy", got.attempt, 0));
    SLUICE_RETURN_IF_ERROR(inbox.Acknowledge(got));
    SLUICE_RETURN_IF_ERROR(ExpectCode("a second settlement", inbox.Acknowledge(got),
                                      absl::StatusCode::kFailedPrecondition));
  }
  Inbox later(trial, {}, trial.Reconnect());
  return later.ExpectNothing(kLeaseMin + absl::Seconds(1));
}

Status SettlementNeedsNoOrder(const ConformanceTarget& target) {
  Trial trial(target, "any-order");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  SLUICE_RETURN_IF_ERROR(trial.PublishData({"a", "b"}));
  std::string open;
  {
    Inbox inbox(trial);
    SLUICE_ASSIGN_OR_RETURN(const auto got, inbox.Next(2));
    open = got[0].message.data();
    SLUICE_RETURN_IF_ERROR(inbox.Acknowledge(got[1]));
    inbox.receiver().Close(kSoon);
  }
  Inbox inbox(trial);
  SLUICE_ASSIGN_OR_RETURN(const Delivery again, inbox.Next());
  SLUICE_RETURN_IF_ERROR(ExpectEqual("open message", again.message.data(), open));
  SLUICE_RETURN_IF_ERROR(inbox.Acknowledge(again));
  return inbox.ExpectNothing();
}

Status ReturnedMessagesAreRedelivered(const ConformanceTarget& target) {
  Trial trial(target, "return");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  SLUICE_RETURN_IF_ERROR(trial.PublishData({"one"}));
  Inbox inbox(trial);
  SLUICE_ASSIGN_OR_RETURN(const Delivery first, inbox.Next());
  SLUICE_RETURN_IF_ERROR(inbox.Return(first));
  SLUICE_ASSIGN_OR_RETURN(const Delivery again, inbox.Next());
  SLUICE_RETURN_IF_ERROR(
      ExpectEqual("message id", again.message.message_id(), first.message.message_id()));
  return inbox.Acknowledge(again);
}

Status ClosingReturnsMessages(const ConformanceTarget& target) {
  Trial trial(target, "close");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  SLUICE_RETURN_IF_ERROR(trial.PublishData({"a", "b", "c"}));
  Inbox first(trial);
  SLUICE_ASSIGN_OR_RETURN(const Delivery taken, first.Next());
  first.receiver().Stop();
  Inbox second(trial, {}, trial.Reconnect());
  SLUICE_ASSIGN_OR_RETURN(const auto others, second.Next(2));
  SLUICE_RETURN_IF_ERROR(second.ExpectNothing());
  SLUICE_RETURN_IF_ERROR(ExpectEqual("open settlements", first.receiver().Close(kSoon), 0U));
  SLUICE_ASSIGN_OR_RETURN(const Delivery again, second.Next(kLeaseMin / 2));
  SLUICE_RETURN_IF_ERROR(ExpectEqual("data", again.message.data(), taken.message.data()));
  SLUICE_RETURN_IF_ERROR(second.AcknowledgeAll(others));
  return second.Acknowledge(again);
}

Status ClosingSendsAcknowledgements(const ConformanceTarget& target) {
  Trial trial(target, "flush");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  SLUICE_RETURN_IF_ERROR(trial.PublishData({"a", "b", "c"}));
  Inbox inbox(trial);
  SLUICE_ASSIGN_OR_RETURN(const auto got, inbox.Next(3));
  for (const Delivery& each : got) inbox.receiver().Acknowledge(each.lease, nullptr);
  SLUICE_RETURN_IF_ERROR(ExpectEqual("open settlements", inbox.receiver().Close(kSoon), 0U));
  Inbox later(trial, {}, trial.Reconnect());
  return later.ExpectNothing();
}

Status DelayedMessagesFreeTheirPlace(const ConformanceTarget& target) {
  constexpr Duration kDelay = absl::Milliseconds(1500);
  Trial trial(target, "delay");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  SLUICE_RETURN_IF_ERROR(trial.PublishData({"a", "b", "c"}));
  Inbox inbox(trial, {.messages_max = 1});
  SLUICE_ASSIGN_OR_RETURN(const Delivery first, inbox.Next());
  const auto returned_at = trial.Now();
  SLUICE_RETURN_IF_ERROR(inbox.Return(first, kDelay));
  for (int i = 0; i < 2; ++i) {
    SLUICE_ASSIGN_OR_RETURN(const Delivery other, inbox.Next(kDelay));
    if (other.message.data() == first.message.data()) return Unexpected("the delay had no effect");
    SLUICE_RETURN_IF_ERROR(inbox.Acknowledge(other));
  }
  SLUICE_ASSIGN_OR_RETURN(const Delivery again, inbox.Next(kDelay + absl::Seconds(10)));
  const Duration waited = absl::FromChrono(trial.Now() - returned_at);
  if (waited < kDelay) return Unexpected("redelivered after {}", absl::FormatDuration(waited));
  return inbox.Acknowledge(again);
}

Status LeasesAreExtended(const ConformanceTarget& target) {
  Trial trial(target, "extend");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  SLUICE_RETURN_IF_ERROR(trial.PublishData({"one"}));
  Inbox holder(trial, {.lease = kLeaseMin});
  SLUICE_ASSIGN_OR_RETURN(const Delivery got, holder.Next());
  Inbox other(trial, {}, trial.Reconnect());
  SLUICE_RETURN_IF_ERROR(other.ExpectNothing(kLeaseMin + absl::Seconds(3)));
  SLUICE_RETURN_IF_ERROR(holder.Acknowledge(got));
  return other.ExpectNothing();
}

Status LongHeldMessagesAreRedelivered(const ConformanceTarget& target) {
  Trial trial(target, "held-max");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  SLUICE_RETURN_IF_ERROR(trial.PublishData({"one"}));
  Inbox holder(trial, {.lease = kLeaseMin, .held_max = absl::Seconds(1)});
  SLUICE_RETURN_IF_ERROR(holder.Next().status());
  Inbox other(trial, {}, trial.Reconnect());
  SLUICE_RETURN_IF_ERROR(other.ExpectNothing(kLeaseMin / 2));
  // The holder may get it, too.
  std::vector<Delivery> again;
  const auto is_back = [&] {
    for (Inbox* inbox : {&holder, &other}) {
      if (again.empty()) again = inbox->receiver().Take(1);
    }
    return !again.empty();
  };
  if (!trial.WaitUntil(is_back, 3 * kLeaseMin))
    return Unexpected("the message was not redelivered");
  return absl::OkStatus();
}

// --- Dead letters ---

Status FailuresLeadToTheDeadLetterTopic(const ConformanceTarget& target) {
  Trial trial(target, "dead");
  SLUICE_RETURN_IF_ERROR(BeginWithDeadLetters(trial));
  SLUICE_RETURN_IF_ERROR(trial.Publish({MessageOf("poison", {{"a", "1"}})}).status());
  Inbox inbox(trial);
  for (int attempt = 1; attempt <= kAttempts; ++attempt) {
    SLUICE_ASSIGN_OR_RETURN(const Delivery got, inbox.Next());
    SLUICE_RETURN_IF_ERROR(ExpectEqual("attempt", got.attempt, attempt));
    // A delay counts like any other failure.
    const Duration delay = attempt == 2 ? absl::Milliseconds(300) : absl::ZeroDuration();
    SLUICE_RETURN_IF_ERROR(inbox.Return(got, delay));
  }
  Inbox dead(trial, {.subscription = trial.SubscriptionName("dead")});
  SLUICE_ASSIGN_OR_RETURN(const Delivery letter, dead.Next(absl::Seconds(30)));
  SLUICE_RETURN_IF_ERROR(ExpectEqual("data", letter.message.data(), "poison"));
  const auto attribute = letter.message.attributes().find("a");
  const bool is_kept = attribute != letter.message.attributes().end() && attribute->second == "1";
  SLUICE_RETURN_IF_ERROR(ExpectEqual("attribute is kept", is_kept, true));
  SLUICE_RETURN_IF_ERROR(dead.Acknowledge(letter));
  SLUICE_RETURN_IF_ERROR(dead.ExpectNothing());
  return inbox.ExpectNothing();
}

Status AcknowledgedMessagesAreNotDeadLettered(const ConformanceTarget& target) {
  Trial trial(target, "no-dead");
  SLUICE_RETURN_IF_ERROR(BeginWithDeadLetters(trial));
  SLUICE_RETURN_IF_ERROR(trial.PublishData({"one"}));
  Inbox inbox(trial);
  SLUICE_ASSIGN_OR_RETURN(const Delivery got, inbox.Next());
  SLUICE_RETURN_IF_ERROR(ExpectEqual("attempt", got.attempt, 1));
  SLUICE_RETURN_IF_ERROR(inbox.Acknowledge(got));
  Inbox dead(trial, {.subscription = trial.SubscriptionName("dead")});
  return dead.ExpectNothing();
}

Status BackoffDelaysTheNextAttempt(const ConformanceTarget& target) {
  Trial trial(target, "backoff");
  pubsub::Subscription settings;
  settings.mutable_retry_policy()->mutable_minimum_backoff()->set_seconds(1);
  settings.mutable_retry_policy()->mutable_maximum_backoff()->set_seconds(2);
  SLUICE_RETURN_IF_ERROR(trial.Begin(settings));
  SLUICE_RETURN_IF_ERROR(trial.PublishData({"one"}));
  Inbox inbox(trial);
  SLUICE_ASSIGN_OR_RETURN(const Delivery first, inbox.Next());
  SLUICE_RETURN_IF_ERROR(inbox.Return(first));
  SLUICE_RETURN_IF_ERROR(inbox.ExpectNothing(absl::Milliseconds(500)));
  SLUICE_ASSIGN_OR_RETURN(const Delivery again, inbox.Next());
  return inbox.Acknowledge(again);
}

// --- Exactly-once delivery ---

Status AcknowledgementsAreConfirmed(const ConformanceTarget& target) {
  Trial trial(target, "exactly-once");
  pubsub::Subscription settings;
  settings.set_enable_exactly_once_delivery(true);
  SLUICE_RETURN_IF_ERROR(trial.Begin(settings));
  SLUICE_RETURN_IF_ERROR(trial.PublishData({"late", "in time"}));
  Inbox inbox(trial, {.lease = kLeaseMin, .held_max = absl::Seconds(1)});
  SLUICE_ASSIGN_OR_RETURN(auto got, inbox.Next(2));
  const auto properties = inbox.receiver().properties();
  SLUICE_RETURN_IF_ERROR(
      ExpectEqual("exactly once", properties && properties->is_exactly_once, true));
  if (got[0].message.data() != "late") std::swap(got[0], got[1]);
  SLUICE_RETURN_IF_ERROR(inbox.Acknowledge(got[1]));
  SLUICE_ASSIGN_OR_RETURN(const Delivery again, inbox.Next(3 * kLeaseMin));
  SLUICE_RETURN_IF_ERROR(ExpectEqual("expired message", again.message.data(), "late"));
  SLUICE_RETURN_IF_ERROR(ExpectCode("acknowledgement after the lease", inbox.Acknowledge(got[0]),
                                    absl::StatusCode::kFailedPrecondition));
  SLUICE_RETURN_IF_ERROR(inbox.Acknowledge(again));
  return inbox.ExpectNothing();
}

constexpr ConformanceCheck kSettlementChecks[] = {
    {.name = "acknowledged messages are gone", .run = AcknowledgedMessagesAreGone},
    {.name = "settlement needs no order", .run = SettlementNeedsNoOrder},
    {.name = "returned messages come again", .run = ReturnedMessagesAreRedelivered},
    {.name = "closing returns messages", .run = ClosingReturnsMessages},
    {.name = "closing sends acknowledgements", .run = ClosingSendsAcknowledgements},
    {.name = "delayed messages free their place", .run = DelayedMessagesFreeTheirPlace},
    {.name = "leases are extended", .run = LeasesAreExtended},
    {.name = "long held messages come again", .run = LongHeldMessagesAreRedelivered},
    {.name = "failures lead to the dead letter topic", .run = FailuresLeadToTheDeadLetterTopic},
    {.name = "acknowledged messages are not dead letters",
     .run = AcknowledgedMessagesAreNotDeadLettered},
    {.name = "backoff delays the next attempt",
     .needs = Needs::kRetryPolicy,
     .run = BackoffDelaysTheNextAttempt},
    {.name = "acknowledgements are confirmed",
     .needs = Needs::kExactlyOnce,
     .run = AcknowledgementsAreConfirmed},
};

}  // namespace

std::span<const ConformanceCheck> SettlementChecks() { return kSettlementChecks; }

}  // namespace sluice::consumer

// SPDX-License-Identifier: Apache-2.0
// Topics and subscriptions, rejected requests, and errors of receivers.
#include <thread>

#include "conformance/trial.h"

namespace sluice::consumer {
namespace {

using Needs = ConformanceCheck::Needs;

using absl::StatusCode;

Status MissingResourcesAreNotFound(const ConformanceTarget& target) {
  Trial trial(target, "missing");
  SLUICE_RETURN_IF_ERROR(ExpectCode("topic", trial.broker().GetTopic(trial.TopicName()).status(),
                                    StatusCode::kNotFound));
  SLUICE_RETURN_IF_ERROR(ExpectCode("publish", trial.PublishData({"one"}), StatusCode::kNotFound));
  SLUICE_RETURN_IF_ERROR(ExpectCode("new subscription", trial.Subscribe(), StatusCode::kNotFound));
  Inbox inbox(trial);
  const auto has_failed = [&] { return !inbox.receiver().status().ok(); };
  if (!trial.WaitUntil(has_failed))
    return Unexpected("a receiver without a subscription did not fail");
  SLUICE_RETURN_IF_ERROR(ExpectCode("receiver", inbox.receiver().status(), StatusCode::kNotFound));
  return ExpectCode("subscription, which no receiver creates",
                    trial.broker().GetSubscription(trial.SubscriptionName()).status(),
                    StatusCode::kNotFound);
}

Status ResourcesAreCreatedOnce(const ConformanceTarget& target) {
  Trial trial(target, "once");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  SLUICE_RETURN_IF_ERROR(ExpectCode("topic", trial.CreateTopic(), StatusCode::kAlreadyExists));
  return ExpectCode("subscription", trial.Subscribe(), StatusCode::kAlreadyExists);
}

Status AnUpdateChangesOnlyItsFields(const ConformanceTarget& target) {
  Trial trial(target, "update");
  pubsub::Subscription settings;
  settings.set_ack_deadline_seconds(33);
  settings.set_enable_message_ordering(true);
  SLUICE_RETURN_IF_ERROR(trial.Begin(settings));
  SLUICE_RETURN_IF_ERROR(trial.CreateTopic("dead"));
  pubsub::UpdateSubscriptionRequest request;
  request.mutable_subscription()->set_name(trial.SubscriptionName());
  request.mutable_subscription()->set_ack_deadline_seconds(10);
  auto* policy = request.mutable_subscription()->mutable_dead_letter_policy();
  policy->set_dead_letter_topic(trial.TopicName("dead"));
  policy->set_max_delivery_attempts(7);
  request.mutable_update_mask()->add_paths("dead_letter_policy");
  SLUICE_RETURN_IF_ERROR(trial.broker().UpdateSubscription(request).status());
  SLUICE_ASSIGN_OR_RETURN(const pubsub::Subscription now,
                          trial.broker().GetSubscription(trial.SubscriptionName()));
  SLUICE_RETURN_IF_ERROR(ExpectEqual("deadline", now.ack_deadline_seconds(), 33));
  SLUICE_RETURN_IF_ERROR(ExpectEqual("ordering", now.enable_message_ordering(), true));
  SLUICE_RETURN_IF_ERROR(ExpectEqual("topic", now.topic(), trial.TopicName()));
  return ExpectEqual("attempts", now.dead_letter_policy().max_delivery_attempts(), 7);
}

Status AttemptsHaveARange(const ConformanceTarget& target) {
  Trial trial(target, "attempts");
  SLUICE_RETURN_IF_ERROR(trial.CreateTopic());
  SLUICE_RETURN_IF_ERROR(trial.CreateTopic("dead"));
  for (const int attempts : {4, 5, 100, 101}) {
    pubsub::Subscription settings;
    settings.set_name(trial.SubscriptionName(fmt::format("s{}", attempts)));
    settings.mutable_dead_letter_policy()->set_dead_letter_topic(trial.TopicName("dead"));
    settings.mutable_dead_letter_policy()->set_max_delivery_attempts(attempts);
    const bool is_valid = attempts == 5 || attempts == 100;
    SLUICE_RETURN_IF_ERROR(ExpectCode(fmt::format("{} attempts", attempts),
                                      trial.Subscribe(settings),
                                      is_valid ? StatusCode::kOk : StatusCode::kInvalidArgument));
  }
  return absl::OkStatus();
}

Status ImpossibleNamesAreRefused(const ConformanceTarget& target) {
  Trial trial(target, "names");
  for (const char* id : {"goog-orders", "1orders", "orders eu"}) {
    pubsub::Topic topic;
    topic.set_name(fmt::format("projects/{}/topics/{}", trial.broker().project(), id));
    SLUICE_RETURN_IF_ERROR(
        ExpectCode(id, trial.broker().CreateTopic(topic).status(), StatusCode::kInvalidArgument));
  }
  return absl::OkStatus();
}

Status ImpossibleMessagesAreRefused(const ConformanceTarget& target) {
  Trial trial(target, "refused");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  std::map<std::string, std::string> many;
  for (int i = 0; i < 101; ++i) many[fmt::format("a{}", i)] = "";
  const std::pair<std::string_view, pubsub::PubsubMessage> cases[] = {
      {"neither data nor attributes", MessageOf("")},
      {"a value of 1025 bytes", MessageOf("x", {{"a", std::string(1025, 'v')}})},
      {"a key of 257 bytes", MessageOf("x", {{std::string(257, 'k'), ""}})},
      {"101 attributes", MessageOf("x", many)},
      {"a reserved key", MessageOf("x", {{"goog-x", ""}})},
  };
  for (const auto& [what, message] : cases) {
    SLUICE_RETURN_IF_ERROR(
        ExpectCode(what, trial.Publish({message}).status(), StatusCode::kInvalidArgument));
  }
  Inbox inbox(trial);
  return inbox.ExpectNothing();
}

Status CallbacksRunOnAThreadOfTheBroker(const ConformanceTarget& target) {
  Trial trial(target, "threads");
  SLUICE_RETURN_IF_ERROR(trial.Begin());
  SLUICE_RETURN_IF_ERROR(trial.PublishData({"one"}));
  Inbox inbox(trial);
  SLUICE_ASSIGN_OR_RETURN(const Delivery got, inbox.Next());
  const auto caller = std::this_thread::get_id();
  const Status settled = trial.Await([&](Receiver::Settled done) {
    inbox.receiver().Acknowledge(got.lease, [caller,
                                             done = std::move(done)](Status status) mutable {
      const bool is_own = std::this_thread::get_id() != caller;
      done(is_own ? std::move(status) : Unexpected("a callback ran on the thread of the caller"));
    });
  });
  SLUICE_RETURN_IF_ERROR(settled);
  return trial.Await([&](Receiver::Settled done) {
    const auto when = trial.Now() + std::chrono::milliseconds(200);
    trial.broker().timers().At(when, [&trial, when, done = std::move(done)]() mutable {
      done(trial.Now() >= when ? absl::OkStatus() : Unexpected("a timer ran too early"));
    });
  });
}

constexpr ConformanceCheck kResourceChecks[] = {
    {.name = "missing resources are not found", .run = MissingResourcesAreNotFound},
    {.name = "resources are created once", .run = ResourcesAreCreatedOnce},
    {.name = "an update changes only its fields", .run = AnUpdateChangesOnlyItsFields},
    {.name = "attempts have a range", .needs = Needs::kRefusals, .run = AttemptsHaveARange},
    {.name = "impossible names are refused", .run = ImpossibleNamesAreRefused},
    {.name = "impossible messages are refused",
     .needs = Needs::kRefusals,
     .run = ImpossibleMessagesAreRefused},
    {.name = "callbacks run on a thread of the broker", .run = CallbacksRunOnAThreadOfTheBroker},
};

}  // namespace

std::span<const ConformanceCheck> ResourceChecks() { return kResourceChecks; }

}  // namespace sluice::consumer

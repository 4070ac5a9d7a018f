// SPDX-License-Identifier: Apache-2.0
#include "topology.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "recording_broker.h"

namespace sluice::consumer {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Mode = ConsumerOptions::Resources;

constexpr const char* kDeclaredSubscription = "projects/p/subscriptions/worker";
constexpr const char* kOther = "projects/p/subscriptions/other";
constexpr const char* kDeclaredTopic = "projects/p/topics/orders";
constexpr const char* kDead = "projects/p/topics/dead";
constexpr const char* kDeadLetters = "projects/p/subscriptions/dead-sub";

class TopologyTest : public ::testing::Test {
 protected:
  StatusOr<std::vector<DeadLetterPolicy>> Prepare(const std::vector<SubscriptionPlan>& plans,
                                                  Mode mode = Mode::kWrite) {
    return PrepareResources(broker, plans, mode,
                            [this](std::string_view line) { log.emplace_back(line); });
  }
  void AddAll() {
    broker.AddTopic(kDeclaredTopic);
    broker.AddTopic(kDead);
    broker.AddSubscription(kDeclaredSubscription, kDeclaredTopic);
  }
  void SetPolicy(int max_attempts) {
    auto& policy = *broker.subscriptions[kDeclaredSubscription].mutable_dead_letter_policy();
    policy.set_dead_letter_topic(kDead);
    policy.set_max_delivery_attempts(max_attempts);
  }
  [[nodiscard]] std::vector<std::string> Writes() const {
    std::vector<std::string> writes;
    for (const std::string& call : broker.calls) {
      if (!call.starts_with("Get")) writes.push_back(call);
    }
    return writes;
  }

  RecordingBroker broker;
  std::vector<std::string> log;
  const SubscriptionPlan plain{.subscription = kDeclaredSubscription};
  const SubscriptionPlan declared{
      .subscription = kDeclaredSubscription, .dead_letter = kDead, .max_attempts = 5};
  const SubscriptionPlan complete{.subscription = kDeclaredSubscription,
                                  .topic = kDeclaredTopic,
                                  .dead_letter = kDead,
                                  .max_attempts = 5};
};

TEST_F(TopologyTest, WithoutADeclarationThePolicyStays) {
  AddAll();
  SetPolicy(7);
  const auto policies = Prepare({plain});
  ASSERT_TRUE(policies.ok()) << policies.status();
  EXPECT_THAT(*policies, ElementsAre(DeadLetterPolicy{.topic = kDead, .max_attempts = 7}));
  EXPECT_THAT(broker.calls, ElementsAre(std::string("GetSubscription ") + kDeclaredSubscription));
}

TEST_F(TopologyTest, CreatesWhatIsMissingWithThePolicy) {
  const auto policies = Prepare({complete});
  ASSERT_TRUE(policies.ok()) << policies.status();
  EXPECT_THAT(*policies, ElementsAre(DeadLetterPolicy{.topic = kDead, .max_attempts = 5}));
  EXPECT_THAT(Writes(), ElementsAre(std::string("CreateTopic ") + kDeclaredTopic,
                                    std::string("CreateTopic ") + kDead,
                                    std::string("CreateSubscription ") + kDeadLetters,
                                    std::string("CreateSubscription ") + kDeclaredSubscription));
  const pubsub::Subscription& created = broker.subscriptions.at(kDeclaredSubscription);
  EXPECT_EQ(created.topic(), kDeclaredTopic);
  EXPECT_TRUE(created.enable_message_ordering());
  EXPECT_TRUE(created.has_expiration_policy() && !created.expiration_policy().has_ttl());
  EXPECT_EQ(created.dead_letter_policy().dead_letter_topic(), kDead);
  EXPECT_EQ(created.dead_letter_policy().max_delivery_attempts(), 5);
  const pubsub::Subscription& letters = broker.subscriptions.at(kDeadLetters);
  EXPECT_EQ(letters.topic(), kDead);
  EXPECT_TRUE(letters.has_expiration_policy() && !letters.expiration_policy().has_ttl());
  EXPECT_EQ(log.size(), 4);
}

TEST_F(TopologyTest, TheNextStartSubscribesToADeadLetterTopicThatAnInterruptedOneCreated) {
  broker.failures[std::string("CreateSubscription ") + kDeadLetters] = Unavailable("killed");
  EXPECT_FALSE(Prepare({complete}).ok());
  EXPECT_FALSE(broker.subscriptions.contains(kDeclaredSubscription));
  broker.failures.clear();
  ASSERT_TRUE(Prepare({complete}).ok());
  EXPECT_TRUE(broker.subscriptions.contains(kDeadLetters));
  broker.subscriptions.erase(kDeadLetters);  // the operator has made another
  ASSERT_TRUE(Prepare({complete}).ok());
  EXPECT_FALSE(broker.subscriptions.contains(kDeadLetters));
}

TEST_F(TopologyTest, AForeignSubscriptionWithTheNameForDeadLettersIsRefused) {
  broker.AddSubscription(kDeadLetters, kDeclaredTopic);
  const Status status = Prepare({complete}).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  EXPECT_FALSE(broker.subscriptions.contains(kDeclaredSubscription));
}

TEST_F(TopologyTest, CreatesASubscriptionWithoutAPolicy) {
  broker.AddTopic(kDeclaredTopic);
  ASSERT_TRUE(Prepare({{.subscription = kDeclaredSubscription, .topic = kDeclaredTopic}}).ok());
  EXPECT_THAT(Writes(), ElementsAre(std::string("CreateSubscription ") + kDeclaredSubscription));
  EXPECT_EQ(broker.subscriptions.at(kDeclaredSubscription).topic(), kDeclaredTopic);
  EXPECT_FALSE(broker.subscriptions.at(kDeclaredSubscription).has_dead_letter_policy());
}

TEST_F(TopologyTest, AnExistingSubscriptionGetsOnlyThePolicy) {
  AddAll();
  broker.subscriptions[kDeclaredSubscription].set_ack_deadline_seconds(33);
  for (const SubscriptionPlan& plan : {declared, complete}) {
    broker.subscriptions[kDeclaredSubscription].clear_dead_letter_policy();
    broker.updates.clear();
    ASSERT_TRUE(Prepare({plan}).ok());
    ASSERT_EQ(broker.updates.size(), 1);
    EXPECT_THAT(broker.updates[0].update_mask().paths(), ElementsAre("dead_letter_policy"));
    EXPECT_EQ(
        broker.subscriptions[kDeclaredSubscription].dead_letter_policy().max_delivery_attempts(),
        5);
    EXPECT_EQ(broker.subscriptions[kDeclaredSubscription].ack_deadline_seconds(), 33);
  }
}

TEST_F(TopologyTest, AnEqualPolicyIsNotWrittenAgain) {
  AddAll();
  SetPolicy(5);
  // Nor must the program be allowed to read the topic then.
  broker.failures[std::string("GetTopic ") + kDead] =
      Status(absl::StatusCode::kPermissionDenied, "no");
  ASSERT_TRUE(Prepare({declared}).ok());
  EXPECT_THAT(Writes(), IsEmpty());
  EXPECT_THAT(log, IsEmpty());
}

TEST_F(TopologyTest, AChangeIsLoggedWithTheOldAndTheNewValue) {
  AddAll();
  SetPolicy(9);
  ASSERT_TRUE(Prepare({declared}).ok());
  ASSERT_EQ(log.size(), 1);
  EXPECT_THAT(log[0], HasSubstr("from projects/p/topics/dead after 9 deliveries"));
  EXPECT_THAT(log[0], HasSubstr("to projects/p/topics/dead after 5 deliveries"));
}

TEST_F(TopologyTest, AMissingSubscriptionWithoutATopicIsAnError) {
  for (const SubscriptionPlan& plan : {plain, declared}) {
    const Status status = Prepare({plan}).status();
    EXPECT_TRUE(absl::IsNotFound(status)) << status;
    EXPECT_THAT(std::string(sluice::Message(status)), HasSubstr(kDeclaredSubscription));
  }
  EXPECT_THAT(Writes(), IsEmpty());
}

TEST_F(TopologyTest, AMissingDeadLetterTopicIsAnErrorThatNamesTheSubscription) {
  AddAll();
  broker.topics.erase(kDead);
  const Status status = Prepare({declared}).status();
  EXPECT_TRUE(absl::IsNotFound(status)) << status;
  EXPECT_THAT(std::string(sluice::Message(status)), HasSubstr(kDeclaredSubscription));
  EXPECT_THAT(Writes(), IsEmpty());
}

TEST_F(TopologyTest, ASubscriptionCanBeDeclaredTwiceWithTheSameDeclaration) {
  AddAll();
  const auto policies = Prepare({declared, declared, plain});
  ASSERT_TRUE(policies.ok()) << policies.status();
  EXPECT_THAT(*policies, ::testing::Each(DeadLetterPolicy{.topic = kDead, .max_attempts = 5}));
  EXPECT_EQ(broker.updates.size(), 1);
}

TEST_F(TopologyTest, DifferentDeclarationsOfASubscriptionAreRefusedBeforeAnyCall) {
  AddAll();
  SubscriptionPlan ten = declared;
  ten.max_attempts = 10;
  // FullSubscriptionName makes the short and the full spelling equal.
  ten.subscription = FullSubscriptionName(broker, "worker").value();
  Status status = Prepare({declared, ten}).status();
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  EXPECT_THAT(std::string(sluice::Message(status)), HasSubstr("declared twice"));
  SubscriptionPlan elsewhere = complete;
  elsewhere.topic = "projects/p/topics/others";
  status = Prepare({complete, elsewhere}).status();
  EXPECT_THAT(std::string(sluice::Message(status)), HasSubstr("declared twice"));
  EXPECT_THAT(broker.calls, IsEmpty());
}

TEST_F(TopologyTest, ADeadLetterTopicThatFeedsItsSubscriptionIsRefused) {
  SubscriptionPlan loop = complete;
  loop.dead_letter = kDeclaredTopic;
  EXPECT_TRUE(absl::IsInvalidArgument(Prepare({loop}).status()));
  EXPECT_THAT(broker.calls, IsEmpty());
  AddAll();
  loop.topic.clear();
  EXPECT_TRUE(absl::IsFailedPrecondition(Prepare({loop}).status()));
  EXPECT_THAT(Writes(), IsEmpty());
}

TEST_F(TopologyTest, ATopicThatCannotBeReadIsNotCreated) {
  broker.failures[std::string("GetTopic ") + kDeclaredTopic] =
      Status(absl::StatusCode::kPermissionDenied, "not allowed");
  EXPECT_TRUE(absl::IsPermissionDenied(Prepare({complete}).status()));
  EXPECT_THAT(Writes(), IsEmpty());
}

TEST_F(TopologyTest, ThePolicyOfASubscriptionThatCannotBeReadIsUnknown) {
  AddAll();
  SetPolicy(5);
  broker.failures[std::string("GetSubscription ") + kDeclaredSubscription] =
      Status(absl::StatusCode::kPermissionDenied, "not allowed");
  EXPECT_THAT(Prepare({plain}).value(), ElementsAre(DeadLetterPolicy{.is_known = false}));
  for (const SubscriptionPlan& plan : {declared, complete}) {
    EXPECT_THAT(Prepare({plan}).value(), ElementsAre(DeadLetterPolicy{kDead, 5, false}));
    EXPECT_TRUE(absl::IsPermissionDenied(Prepare({plan}, Mode::kVerify).status()));
  }
  EXPECT_THAT(log, ::testing::Each(HasSubstr("pubsub.subscriptions.get")));
  EXPECT_EQ(log.size(), 3);
  EXPECT_THAT(Writes(), IsEmpty());
}

TEST_F(TopologyTest, TwoConsumersCanCreateTheSameResourcesAtOnce) {
  // The other one creates each of them just before this one does, without the policy.
  broker.meanwhile = [this](const std::string& call) {
    if (call.starts_with("CreateTopic ")) broker.AddTopic(call.substr(call.find(' ') + 1));
    if (call == std::string("CreateSubscription ") + kDeclaredSubscription)
      broker.AddSubscription(kDeclaredSubscription, kDeclaredTopic);
  };
  const auto policies = Prepare({complete});
  ASSERT_TRUE(policies.ok()) << policies.status();
  EXPECT_THAT(*policies, ElementsAre(DeadLetterPolicy{.topic = kDead, .max_attempts = 5}));
  EXPECT_EQ(broker.updates.size(), 1);
}

TEST_F(TopologyTest, ASubscriptionOfAnotherTopicIsRefused) {
  AddAll();
  broker.subscriptions[kDeclaredSubscription].set_topic("projects/p/topics/others");
  const Status status = Prepare({complete}).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  EXPECT_THAT(std::string(sluice::Message(status)), HasSubstr("projects/p/topics/others"));
  EXPECT_THAT(Writes(), IsEmpty());
}

TEST_F(TopologyTest, NothingIsWrittenIfALaterHandlerCannotStart) {
  const Status status = Prepare({complete, {.subscription = kOther}}).status();
  EXPECT_TRUE(absl::IsNotFound(status)) << status;
  EXPECT_THAT(Writes(), IsEmpty());
}

TEST_F(TopologyTest, VerifyingRefusesAndListsAllDifferences) {
  Status status = Prepare({complete}, Mode::kVerify).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  for (const char* const name : {kDeclaredTopic, kDead, kDeclaredSubscription}) {
    EXPECT_THAT(std::string(sluice::Message(status)), HasSubstr(std::string(name) + " is missing"));
  }
  AddAll();
  SetPolicy(9);
  status = Prepare({complete}, Mode::kVerify).status();
  EXPECT_THAT(std::string(sluice::Message(status)), HasSubstr("after 9 deliveries, not"));
  SetPolicy(5);
  EXPECT_TRUE(Prepare({complete}, Mode::kVerify).ok());
  EXPECT_THAT(Writes(), IsEmpty());
}

TEST(Names, InvalidNamesAreRefused) {
  const RecordingBroker broker;
  for (const char* const text : {"", "goog-orders", "1orders", "orders eu", "projects/p/topics/"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(FullTopicName(broker, text).status())) << text;
    EXPECT_TRUE(absl::IsInvalidArgument(FullSubscriptionName(broker, text).status())) << text;
  }
  EXPECT_EQ(FullTopicName(broker, "orders").value(), kDeclaredTopic);
  EXPECT_EQ(FullTopicName(broker, kDeclaredTopic).value(), kDeclaredTopic);
}

}  // namespace
}  // namespace sluice::consumer

// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/messages/testing/message_machine_harness.h"

// Redrives dead letters, and deletes, sets aside and retries messages of a backlog.

namespace sluice::core::redrive_test {
namespace {

using testing::DataOf;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using testing::MessageMachineHarness;
using testing::TestSubscription;
using testing::TestTopic;
using enum RemovalOutcome;

class Redrive : public ::testing::Test {
 protected:
  /// `sub` and `other` have the topic; `letters` has the dead letters of `sub`.
  void Make(SubscriptionConfig config = {}, const SubscriptionConfig& letters = {}) {
    harness_.MakeTopic("top");
    harness_.MakeTopic("dead");
    config.dead_letters = DeadLetterPolicy{TestTopic("dead"), 1};
    harness_.MakeSubscription("sub", "top", config);
    harness_.MakeSubscription("other", "top");
    harness_.MakeSubscription("letters", "dead", letters);
  }
  void FailForGood(const std::string& data, const std::string& key = "") {
    harness_.Publish("top", {{data, key, {{"kind", "order"}}}});
    harness_.Nack("sub", harness_.Pull("sub"));
    harness_.Acknowledge("other", harness_.Pull("other"));
  }
  RedriveRequest AllLetters() {
    const MessagePage page =
        harness_.machine().Peek(TestSubscription("letters"), 0, 100, harness_.now()).value();
    RedriveRequest request{page.subscription, TestSubscription("sub"), TestTopic("top"), {}, {}};
    for (const MessageExplanation& each : page.messages) {
      request.letters.push_back({each.sequence, *each.batch});
    }
    return request;
  }
  StatusOr<std::vector<RemovalOutcome>> Send(const RedriveRequest& request) {
    const auto result =
        harness_.machine().Redrive(TestSubscription("letters"), request, harness_.now());
    harness_.Settle();
    if (!result.ok()) return result.status();
    return std::get<RemovalReport>(*result).outcomes;
  }

  MessageMachineHarness harness_;
};

/// The first message of the key `ann` has failed once, and waits for ten minutes.
class BlockedKey : public ::testing::Test {
 protected:
  BlockedKey() {
    harness_.MakeTopic("top");
    harness_.MakeTopic("dead");
    harness_.MakeSubscription("sub", "top",
                              {.is_ordered = true,
                               .dead_letters = DeadLetterPolicy{TestTopic("dead"), 5},
                               .retry = MessageRetryPolicy{absl::Minutes(10), absl::Minutes(10)}});
    harness_.PublishData("top", {"opened", "closed"}, "ann");
    harness_.Nack("sub", harness_.Pull("sub"));
  }
  StatusOr<RemovalReport> SetAsideFirst() {
    const MessagePage page = harness_.machine().Peek(name_, 0, 1, harness_.now()).value();
    const BatchedMessage first{page.messages.at(0).sequence, *page.messages.at(0).batch};
    auto report =
        harness_.machine().SetAside(name_, page.subscription, {&first, 1}, harness_.now());
    harness_.Settle();
    return report;
  }
  std::vector<RetryOutcome> Retry(const std::vector<MessageSequence>& messages) {
    const Incarnation incarnation = harness_.Stats("sub").incarnation;
    return harness_.machine().RetryMessages(name_, incarnation, messages, harness_.now())->outcomes;
  }

  const SubscriptionName name_ = TestSubscription("sub");
  MessageMachineHarness harness_;
};

TEST_F(Redrive, ReachesOnlyTheSourceAlsoAfterARestart) {
  Make();
  FailForGood("a");
  FailForGood("b");
  harness_.PublishData("top", {"c"});
  EXPECT_TRUE(harness_.Stats("letters").has_dead_letters);
  EXPECT_THAT(Send(AllLetters()).value(), ElementsAre(kRemoved, kRemoved));
  EXPECT_FALSE(harness_.Stats("letters").has_dead_letters);
  EXPECT_FALSE(harness_.Stats("sub").has_dead_letters);
  EXPECT_EQ(harness_.Stats("sub").published, 5u);
  EXPECT_EQ(harness_.Stats("other").published, 3u);
  harness_.PublishData("top", {"d"});
  harness_.Restart();
  EXPECT_THAT(DataOf(harness_.Pull("other")), ElementsAre("c", "d"));
  EXPECT_THAT(harness_.Pull("letters"), IsEmpty());
  const auto got = harness_.Pull("sub");
  ASSERT_THAT(DataOf(got), ElementsAre("c", "a", "b", "d"));
  EXPECT_EQ(got[1].attempt, 1);
  std::vector<std::string> names;
  got[1].view().ForEachAttribute(
      [&names](std::string_view key, std::string_view) { names.emplace_back(key); });
  EXPECT_THAT(names, ElementsAre("kind", "SluiceOriginalMessage"));
  EXPECT_EQ(got[1].view().FindAttribute("SluiceOriginalMessage"),
            TestTopic("top").ToString() + "/messages/1");
}

TEST_F(Redrive, TheMessageAndItsLetterBothNameTheNewMessage) {
  Make();
  FailForGood("a");
  FailForGood("b");
  const auto fate = [this](std::string_view subscription, MessageId id) {
    const auto explanation =
        harness_.machine().Explain(TestSubscription(subscription), id, harness_.now());
    const MessageWait wait = explanation.value().message.value().waits.at(0);
    return std::pair(wait.reason, wait.other);
  };
  RedriveRequest request = AllLetters();
  request.letters.erase(request.letters.begin());
  ASSERT_THAT(Send(request).value(), ElementsAre(kRemoved));
  using enum MessageWait::Reason;
  EXPECT_EQ(fate("sub", 1), std::pair(kDeadLettered, MessageId{1}));
  EXPECT_EQ(fate("sub", 2), std::pair(kRedriven, MessageId{3}));
  EXPECT_EQ(fate("letters", 2), fate("sub", 2));
}

TEST_F(Redrive, ALetterIsRedrivenOnce) {
  Make();
  FailForGood("a");
  RedriveRequest request = AllLetters();
  request.letters.push_back(request.letters[0]);
  EXPECT_THAT(Send(request).value(), ElementsAre(kRemoved, kNotFound));
  EXPECT_THAT(Send(request).value(), ElementsAre(kNotFound, kNotFound));
  EXPECT_THAT(DataOf(harness_.Pull("sub")), ElementsAre("a"));
}

TEST_F(Redrive, EndsTheLeaseOfALetterAndReleasesItsKey) {
  Make({.is_ordered = true}, {.is_ordered = true, .is_exactly_once = true});
  FailForGood("a", "k");
  FailForGood("b", "k");
  const auto leased = harness_.Pull("letters", 1);
  RedriveRequest request = AllLetters();
  request.letters.pop_back();
  EXPECT_THAT(Send(request).value(), ElementsAre(kRemoved));
  EXPECT_THAT(harness_.Acknowledge("letters", leased), ElementsAre(AckOutcome::kStale));
  harness_.Restart();
  EXPECT_THAT(DataOf(harness_.Pull("letters")), ElementsAre("b"));
  EXPECT_EQ(harness_.Pull("sub").at(0).view().ordering_key(), "k");
}

TEST_F(Redrive, ALetterThatTheSourceWouldDropStays) {
  Make({.filter = "attributes:kind"});
  harness_.PublishData("dead", {"forged"});
  FailForGood("a");
  EXPECT_THAT(Send(AllLetters()).value(), ElementsAre(kFiltered, kRemoved));
  EXPECT_THAT(DataOf(harness_.Pull("letters")), ElementsAre("forged"));
}

TEST_F(Redrive, ASourceThatCannotReceiveChangesNothing) {
  Make();
  FailForGood("a");
  RedriveRequest request = AllLetters();
  request.topic = TestTopic("dead");
  EXPECT_TRUE(absl::IsFailedPrecondition(Send(request).status())) << "not its topic";
  request = AllLetters();
  ++request.holder;
  EXPECT_TRUE(absl::IsNotFound(Send(request).status())) << "another subscription of this name";
  request = AllLetters();
  ASSERT_TRUE(harness_.machine().DeleteTopic(TestTopic("top")).ok());
  harness_.MakeTopic("top");
  EXPECT_TRUE(absl::IsFailedPrecondition(Send(request).status()));
  ASSERT_TRUE(harness_.machine().DeleteSubscription(TestSubscription("sub")).ok());
  EXPECT_TRUE(absl::IsNotFound(Send(request).status()));
  harness_.MakeSubscription("sub", "top");
  ASSERT_TRUE(harness_.machine().DetachSubscription(TestSubscription("sub")).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(Send(request).status()));
  EXPECT_EQ(harness_.Stats("letters").backlog, 1u);
}

TEST_F(Redrive, DeletedMessagesStayDeletedAfterARestart) {
  Make();
  harness_.PublishData("dead", {"a", "b", "c"});
  harness_.Nack("letters", harness_.Pull("letters", 1));
  const std::vector<MessageSequence> ids = {0, 1, 3, 4};
  const auto report = harness_.machine().DeleteMessages(
      TestSubscription("letters"), harness_.Stats("letters").incarnation, ids, harness_.now());
  EXPECT_THAT(report.value().outcomes, ElementsAre(kNotFound, kRemoved, kRemoved, kNotFound));
  harness_.Restart();
  EXPECT_THAT(DataOf(harness_.Pull("letters")), ElementsAre("b"));
}

TEST_F(BlockedKey, ARetryEndsTheBackoffButKeepsOrderAndAttempts) {
  harness_.PublishData("top", {"other"}, "bob");
  EXPECT_THAT(Retry({2, 3, 4}), ElementsAre(RetryOutcome::kBehindKey, RetryOutcome::kNotFailed,
                                            RetryOutcome::kNotFound));
  EXPECT_THAT(DataOf(harness_.Pull("sub")), ElementsAre("other"));
  EXPECT_THAT(Retry({1, 3}), ElementsAre(RetryOutcome::kReady, RetryOutcome::kLeased));
  harness_.Restart();
  const auto messages = harness_.Pull("sub");
  const auto first = std::ranges::find(messages, 2, &DeliveredMessage::attempt);
  ASSERT_NE(first, messages.end());
  EXPECT_EQ(first->view().data(), "opened");
}

TEST_F(BlockedKey, SettingAsideMakesADeadLetterAndFreesTheKey) {
  harness_.MakeSubscription("letters", "dead");
  EXPECT_THAT(SetAsideFirst().value().outcomes, ElementsAre(kRemoved));
  EXPECT_EQ(harness_.Stats("sub").dead_lettered, 1u);
  const WorkBalance balance = harness_.machine().Balance();
  EXPECT_EQ(balance.accepted, balance.waiting + balance.completed);
  harness_.Restart();
  EXPECT_THAT(DataOf(harness_.Pull("sub")), ElementsAre("closed"));
  const auto letters = harness_.Pull("letters");
  ASSERT_THAT(DataOf(letters), ElementsAre("opened"));
  EXPECT_EQ(letters[0].view().FindAttribute("CloudPubSubDeadLetterSourceDeliveryCount"), "1");
  EXPECT_EQ(SetAsideFirst().value().leased, 1u);
}

TEST_F(BlockedKey, AMessageThatWouldBeLostIsNotSetAside) {
  EXPECT_TRUE(absl::IsFailedPrecondition(SetAsideFirst().status()));
  harness_.MakeSubscription("picky", "dead", {.filter = "attributes:never"});
  EXPECT_THAT(SetAsideFirst().value().outcomes, ElementsAre(kFiltered));
  ASSERT_TRUE(harness_.machine().DeleteTopic(TestTopic("dead")).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(SetAsideFirst().status()));
  EXPECT_EQ(harness_.Stats("sub").backlog, 2u);
  harness_.MakeTopic("dead", {.retention = absl::Hours(1)});
  EXPECT_THAT(SetAsideFirst().value().outcomes, ElementsAre(kRemoved));
}

TEST(EraseMessages, NoSubscriptionSeekOrRestartBringsTheMessageBack) {
  MessageMachineHarness h;
  h.machine().BeginIds(1000);
  h.MakeTopic("top", {.retention = absl::Hours(1)});
  h.MakeSubscription("leased", "top", {.is_ordered = true});
  h.MakeSubscription("waiting", "top");
  const Time begin = h.now();
  ASSERT_TRUE(h.CreateSnapshot("before", "waiting").ok());
  ASSERT_TRUE(h.machine().Tail(TestTopic("top"), std::nullopt, 9, h.now()).ok());
  h.PublishData("top", {"a", "secret", "b"}, "key");
  const std::vector<DeliveredMessage> leased = h.Pull("leased");
  const std::vector<TopicMessage> messages{{TestTopic("top"), 1001}, {TestTopic("top"), 1003}};
  const RemovalReport report = h.machine().EraseMessages(messages, h.now()).value();
  EXPECT_THAT(report.outcomes, ElementsAre(RemovalOutcome::kRemoved, RemovalOutcome::kNotFound));
  EXPECT_EQ(report.leased, 1);
  EXPECT_EQ(h.machine().Tail(TestTopic("top"), 0, 9, h.now())->messages.size(), 2);
  h.Nack("leased", leased);
  EXPECT_THAT(DataOf(h.Pull("leased")), ElementsAre("a", "b"));
  h.Restart();
  EXPECT_THAT(DataOf(h.Pull("waiting")), ElementsAre("a", "b"));
  ASSERT_TRUE(h.SeekToSnapshot("waiting", "before").ok());
  EXPECT_THAT(DataOf(h.Pull("waiting")), ElementsAre("a", "b"));
  h.MakeSubscription("later", "top");
  ASSERT_TRUE(h.SeekToTime("later", begin).ok());
  EXPECT_THAT(DataOf(h.Pull("later")), ElementsAre("a", "b"));
}

}  // namespace
}  // namespace sluice::core::redrive_test

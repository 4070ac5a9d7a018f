// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/messages/machine.h"
#include "core/messages/testing/message_machine_harness.h"

// Push subscriptions: how many requests an endpoint gets, failures, and restarts.

namespace sluice::core {
namespace {

using testing::DataOf;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using testing::kLease;
using testing::MessageMachineHarness;
using testing::Messages;
using ::testing::SizeIs;
using testing::TestMessage;
using testing::TestSubscription;
using testing::TestTopic;

class Push : public ::testing::Test {
 protected:
  Push() { harness_.MakeTopic("top"); }
  void Subscribe(SubscriptionConfig config = {}) {
    config.push = PushTarget{.endpoint = "http://localhost:1/"};
    harness_.MakeSubscription("sub", "top", std::move(config));
  }
  /// The requests started since the last call.
  std::vector<StartPush> Begun() { return std::exchange(harness_.pushes(), {}); }

  MessageMachineHarness harness_;
};

TEST_F(Push, StartsWithAFewRequestsAndGrowsWithSuccess) {
  Subscribe({.ack_deadline_seconds = 20});
  harness_.Publish("top", Messages(100));
  const auto first = Begun();
  ASSERT_THAT(first, SizeIs(4));
  EXPECT_EQ(first[0].timeout, absl::Seconds(20));
  EXPECT_EQ(first[0].target.endpoint, "http://localhost:1/");
  EXPECT_EQ(first[0].message.attempt, 0) << "no dead letters: no attempt";
  harness_.FinishPush(first[0], true);
  EXPECT_THAT(Begun(), SizeIs(2));
  EXPECT_EQ(harness_.Stats("sub").acknowledged, 1u);
}

TEST(PushLimit, IsSharedByAllSubscriptionsWithoutStarvation) {
  MessageLimits limits;
  limits.pushes_max = 5;
  MessageMachineHarness harness(limits);
  harness.MakeTopic("top");
  for (const char* id : {"a", "b", "c"}) {
    SubscriptionConfig config;
    config.push = PushTarget{.endpoint = "http://localhost:1/"};
    harness.MakeSubscription(id, "top", std::move(config));
  }
  harness.Publish("top", Messages(20));
  std::vector<StartPush> open = std::exchange(harness.pushes(), {});
  EXPECT_THAT(open, SizeIs(5));
  std::size_t finished = 0;
  while (!open.empty()) {
    const StartPush push = open.front();
    open.erase(open.begin());
    harness.FinishPush(push, true);
    ++finished;
    for (StartPush& next : std::exchange(harness.pushes(), {})) open.push_back(std::move(next));
    ASSERT_LE(open.size(), 5U);
  }
  EXPECT_EQ(finished, 60U);
}

TEST(PushLimit, CountsTheEncodedBytesOfEachRequest) {
  MessageMachineHarness harness({.push_bytes_max = 10'000});
  harness.MakeTopic("top");
  for (const char* id : {"a", "b", "c"}) {
    SubscriptionConfig config;
    config.push = PushTarget{.endpoint = "http://localhost:1/"};
    harness.MakeSubscription(id, "top", std::move(config));
  }
  harness.Publish("top", Messages(20, std::string(1500, 'x')));
  EXPECT_THAT(harness.pushes(), SizeIs(5));
}

TEST_F(Push, DelaysABadMessageInsteadOfTheOthers) {
  Subscribe();
  for (int i = 0; i < 20; ++i) {
    harness_.PublishData("top", {"good"});
    harness_.FinishPush(Begun().at(0), true);
  }
  harness_.PublishData("top", {"bad"});
  for (const int delay_ms : {100, 200, 400}) {
    harness_.FinishPush(Begun().at(0), false);
    harness_.PublishData("top", {"good"});
    harness_.FinishPush(Begun().at(0), true);
    harness_.RunFor(absl::Milliseconds(delay_ms - 1));
    EXPECT_THAT(Begun(), IsEmpty());
    harness_.RunFor(absl::Milliseconds(1));
  }
}

TEST_F(Push, PassesARunOfBadMessagesWithinSeconds) {
  Subscribe();
  harness_.Publish("top", Messages(20, "bad"));
  harness_.Publish("top", Messages(500, "good"));
  for (int step = 0; step < 1000; ++step) {
    for (const StartPush& push : Begun())
      harness_.FinishPush(push, push.message.view().data() == "good");
    harness_.RunFor(absl::Milliseconds(10));
  }
  EXPECT_EQ(harness_.Stats("sub").backlog, 20u);
}

TEST_F(Push, WaitsWhilePushesAreHeld) {
  harness_.machine().HoldPushes();
  Subscribe();
  harness_.PublishData("top", {"a"});
  harness_.RunFor(absl::Minutes(1));
  EXPECT_THAT(Begun(), IsEmpty());
  harness_.machine().StartPushes(harness_.now());
  harness_.Settle();
  EXPECT_THAT(Begun(), SizeIs(1));
}

TEST_F(Push, PausesAfterAFailureAndRetries) {
  Subscribe();
  harness_.PublishData("top", {"a"});
  const auto first = Begun();
  ASSERT_THAT(first, SizeIs(1));
  harness_.FinishPush(first[0], false);
  EXPECT_THAT(Begun(), IsEmpty());
  harness_.RunFor(absl::Milliseconds(100));
  const auto second = Begun();
  ASSERT_THAT(second, SizeIs(1));
  harness_.FinishPush(second[0], false);
  harness_.RunFor(absl::Milliseconds(199));
  EXPECT_THAT(Begun(), IsEmpty());
  harness_.RunFor(absl::Milliseconds(1));
  const auto third = Begun();
  ASSERT_THAT(third, SizeIs(1));
  harness_.FinishPush(third[0], true);
  harness_.RunFor(absl::Minutes(2));
  EXPECT_THAT(Begun(), IsEmpty());
  EXPECT_EQ(harness_.Stats("sub").backlog, 0u);
}

TEST_F(Push, ContinuesWithOthersWhenAMessageAlwaysFails) {
  Subscribe();
  const auto next = [this] {
    while (harness_.pushes().empty()) harness_.RunFor(absl::Milliseconds(100));
    return Begun().front();
  };
  harness_.PublishData("top", {"bad"});
  for (int i = 0; i < 3; ++i) harness_.FinishPush(next(), false);
  harness_.PublishData("top", {"good"});
  std::vector<std::string> sent;  // one at a time, after these failures
  for (int i = 0; i < 3; ++i) {
    const StartPush push = next();
    sent.emplace_back(push.message.view().data());
    harness_.FinishPush(push, false);
  }
  EXPECT_THAT(sent, ::testing::IsSupersetOf({"bad", "good"}));
}

TEST_F(Push, FollowsTheRetryPolicyOfTheMessage) {
  Subscribe({.retry = MessageRetryPolicy{absl::Seconds(3), absl::Seconds(30)}});
  harness_.PublishData("top", {"a"});
  harness_.FinishPush(Begun().at(0), false);
  harness_.PublishData("top", {"b"});
  const auto other = Begun();
  ASSERT_THAT(other, SizeIs(1)) << "others need not wait";
  EXPECT_EQ(other[0].message.view().data(), "b");
  harness_.FinishPush(other[0], true);
  harness_.RunFor(absl::Seconds(3) - absl::Microseconds(1));
  EXPECT_THAT(Begun(), IsEmpty());
  harness_.RunFor(absl::Microseconds(1));
  EXPECT_THAT(Begun(), SizeIs(1));
}

TEST_F(Push, SendsOneMessageOfAKeyAtATime) {
  Subscribe({.is_ordered = true});
  harness_.PublishData("top", {"a1", "a2"}, "a");
  harness_.PublishData("top", {"b1"}, "b");
  auto open = Begun();
  ASSERT_THAT(open, SizeIs(2));
  EXPECT_EQ(open[0].message.view().data(), "a1");
  EXPECT_EQ(open[1].message.view().data(), "b1");
  harness_.FinishPush(open[1], true);
  EXPECT_THAT(Begun(), IsEmpty());
  harness_.FinishPush(open[0], true);
  const auto next = Begun();
  ASSERT_THAT(next, SizeIs(1));
  EXPECT_EQ(next[0].message.view().data(), "a2");
}

TEST_F(Push, CountsFailuresForDeadLetters) {
  harness_.MakeTopic("dead");
  harness_.MakeSubscription("letters", "dead");
  Subscribe({.dead_letters = DeadLetterPolicy{TestTopic("dead"), 5}});
  harness_.PublishData("top", {"a"});
  for (int attempt = 1; attempt <= 5; ++attempt) {
    const auto begun = Begun();
    ASSERT_THAT(begun, SizeIs(1)) << attempt;
    EXPECT_EQ(begun[0].message.attempt, attempt);
    harness_.FinishPush(begun[0], false);
    harness_.RunFor(absl::Seconds(2));
  }
  EXPECT_THAT(Begun(), IsEmpty());
  EXPECT_THAT(DataOf(harness_.Pull("letters")), ElementsAre("a"));
}

TEST_F(Push, PausesWithoutUsingAttemptsWhileTheServerCannotSend) {
  harness_.MakeTopic("dead");
  Subscribe({.dead_letters = DeadLetterPolicy{TestTopic("dead"), 5}});
  harness_.PublishData("top", {"a"});
  for (int round = 0; round < 20; ++round) {
    const auto begun = Begun();
    ASSERT_THAT(begun, SizeIs(1)) << round;
    EXPECT_EQ(begun[0].message.attempt, 1);
    harness_.machine().PushFinished(begun[0].id, {.counts = false}, harness_.now());
    harness_.RunFor(absl::Milliseconds(99));
    EXPECT_THAT(Begun(), IsEmpty());
    harness_.RunFor(std::min(absl::Milliseconds(100 << round), absl::Minutes(1)));
  }
}

// Only endpoints that are not failing get pushes while the server winds down.
TEST_F(Push, DoesNotBlameTheEndpointIfTheServerCannotSend) {
  Subscribe();
  harness_.PublishData("top", {"a"});
  harness_.FinishPush(Begun().at(0), true);
  harness_.PublishData("top", {"b"});
  harness_.machine().PushFinished(Begun().at(0).id, {.counts = false}, harness_.now());
  harness_.machine().WindDown();
  harness_.RunFor(absl::Seconds(1));
  EXPECT_THAT(Begun(), SizeIs(1));
}

TEST_F(Push, CountsWhenItFinishesAfterAChangeToPull) {
  Subscribe();
  harness_.PublishData("top", {"a"});
  const auto open = Begun();
  const auto pulls = [](const SubscriptionConfig& config) -> StatusOr<SubscriptionConfig> {
    SubscriptionConfig changed = config;
    changed.push.reset();
    return changed;
  };
  ASSERT_TRUE(
      harness_.machine().UpdateSubscription(TestSubscription("sub"), pulls, harness_.now()).ok());
  EXPECT_THAT(harness_.Pull("sub"), IsEmpty()) << "it is leased to the endpoint";
  harness_.FinishPush(open.at(0), true);
  EXPECT_EQ(harness_.Stats("sub").backlog, 0u);
}

TEST_F(Push, IsIgnoredWhenItFinishesAfterTheSubscriptionIsDeleted) {
  Subscribe();
  harness_.PublishData("top", {"a"});
  const auto open = Begun();
  ASSERT_TRUE(harness_.machine().DeleteSubscription(TestSubscription("sub")).ok());
  harness_.FinishPush(open.at(0), true);
  harness_.MakeSubscription("sub", "top");
  harness_.FinishPush(open.at(0), false);
  EXPECT_EQ(harness_.Stats("sub").failed, 0u);
}

TEST_F(Push, IsRepeatedAfterARestart) {
  Subscribe();
  harness_.PublishData("top", {"a", "b"});
  const auto open = Begun();
  ASSERT_THAT(open, SizeIs(2));
  harness_.FinishPush(open[1], true);
  harness_.Restart();
  harness_.Settle();
  const auto again = Begun();
  ASSERT_THAT(again, SizeIs(1));
  EXPECT_EQ(again[0].message.view().data(), "a");
}

TEST_F(Push, SendsMessagesThatASeekBroughtBack) {
  Subscribe({.retains_acked = true});
  const Time before = harness_.now();
  harness_.PublishData("top", {"a"});
  harness_.FinishPush(Begun().at(0), true);
  ASSERT_TRUE(harness_.SeekToTime("sub", before).ok());
  EXPECT_THAT(Begun(), SizeIs(1));
}

}  // namespace
}  // namespace sluice::core

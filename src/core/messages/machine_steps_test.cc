// SPDX-License-Identifier: Apache-2.0
// Tests that the fan-out of a topic runs in bounded steps, which lose nothing and starve nobody.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "core/messages/testing/message_machine_harness.h"

namespace sluice::core::steps_test {
namespace {

using ::testing::IsEmpty;
using ::testing::SizeIs;
using testing::TestSubscription;

constexpr int kCustomers = 200;
constexpr int kPerCall = 1000;

class Steps : public ::testing::Test {
 protected:
  /// Gives each customer a subscription of the topic "top", with one stream.
  void Begin(bool has_filters, Duration pause_min = absl::Hours(1)) {
    h_.emplace(MessageLimits{.pause_min = pause_min});
    h_->DisableChecks();
    h_->MakeTopic("top");
    for (int i = 0; i < kCustomers; ++i) {
      const std::string id = std::to_string(i);
      h_->MakeSubscription(id, "top", {.filter = has_filters ? "attributes:c" + id : ""});
      streams_.push_back(h_->OpenStream(id, testing::StreamOf(id))->stream);
    }
  }
  /// Publishes messages for the customers in turn, and does not advance the machine.
  void Publish(const std::string& topic, int count) {
    std::vector<testing::TestMessage> messages = testing::Messages(count);
    for (testing::TestMessage& each : messages)
      each.attributes = {{"c" + std::to_string(published_++ % kCustomers), ""}};
    const auto payload = testing::TestPayload(messages);
    ASSERT_TRUE(h_->machine().Publish(testing::TestTopic(topic), payload, {}, h_->now()).ok());
  }
  /// Advances the machine once. Returns the number of messages for each receiver with a response.
  std::map<ReceiverId, std::size_t> Step() {
    h_->machine().Advance(h_->now());
    std::map<ReceiverId, std::size_t> counts;
    for (const DeliverMessages& each : std::exchange(h_->effects().deliveries, {}))
      counts[each.receiver] += each.messages.messages.size();
    return counts;
  }
  bool HasMore() { return h_->machine().NextDeadline() <= h_->now(); }

  std::optional<testing::MessageMachineHarness> h_;
  std::vector<ReceiverId> streams_;
  int published_ = 0;
};

class StepsWithAndWithoutFilters : public Steps, public ::testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(, StepsWithAndWithoutFilters, ::testing::Bool());

TEST_P(StepsWithAndWithoutFilters, AStepServesOnlySomeSubscriptionsButEachOfThemCompletely) {
  const bool has_filters = GetParam();
  const int count = has_filters ? kPerCall : 100;
  Begin(has_filters);
  Publish("top", count);
  std::size_t served = 0;
  while (HasMore()) {
    const auto counts = Step();
    ASSERT_LT(counts.size(), kCustomers / 2);
    for (const auto& [stream, delivered] : counts)
      ASSERT_EQ(delivered, has_filters ? count / kCustomers : count);
    served += counts.size();
  }
  EXPECT_EQ(served, kCustomers);
}

TEST_F(Steps, WithAVirtualClockOneCallServesAll) {
  Begin(/*has_filters=*/true, absl::InfiniteDuration());
  Publish("top", kPerCall);
  EXPECT_THAT(Step(), SizeIs(kCustomers));
  EXPECT_FALSE(HasMore());
}

TEST_P(StepsWithAndWithoutFilters, SubscribersKeepUpAlthoughAPublishPrecedesEveryStep) {
  const bool has_filters = GetParam();
  const int count = has_filters ? kPerCall : 60;
  const std::size_t each_gets = has_filters ? count / kCustomers : count;
  const std::size_t publishes_behind_max = has_filters ? 3 : 6;
  Begin(has_filters);
  std::map<ReceiverId, std::size_t> received;
  for (std::size_t publishes = 1; publishes <= 40; ++publishes) {
    Publish("top", count);
    for (const auto& [stream, delivered] : Step()) received[stream] += delivered;
    for (const ReceiverId stream : streams_)
      ASSERT_LE(publishes - received[stream] / each_gets, publishes_behind_max) << publishes;
  }
}

TEST_F(Steps, APublishAddsWorkOnlyForTheSubscriptionsThatAreStillDue) {
  Begin(/*has_filters=*/true);
  ASSERT_TRUE(h_->machine().Pull(TestSubscription("0"), 1, absl::Seconds(1), h_->now()).ok());
  Publish("top", kPerCall);
  EXPECT_LT(Step().size(), kCustomers / 2);
}

TEST_F(Steps, AStepIsSmallAgainOnceAllSubscriptionsWereServed) {
  Begin(/*has_filters=*/true);
  for (int i = 0; i < 3; ++i) Publish("top", kPerCall);
  EXPECT_GT(Step().size(), kCustomers / 2);
  while (HasMore()) Step();
  Publish("top", kPerCall);
  EXPECT_LT(Step().size(), kCustomers / 2);
}

TEST_F(Steps, ABurstOfPublishesIsSpreadOverSeveralSteps) {
  Begin(/*has_filters=*/true);
  constexpr std::size_t kCalls = 100;  // 20 million tests of a filter
  for (std::size_t i = 0; i < kCalls; ++i) Publish("top", kPerCall);
  const std::size_t served = Step().size();
  EXPECT_GT(served, kCustomers / 4);
  EXPECT_LT(served, kCustomers * 3 / 4);
  EXPECT_EQ(served + Step().size() + Step().size(), kCustomers);
}

TEST_F(Steps, AnotherTopicIsServedInTheFirstStep) {
  Begin(/*has_filters=*/true);
  h_->MakeTopic("other");
  h_->MakeSubscription("sub", "other");
  const ReceiverId stream = h_->OpenStream("sub", testing::StreamOf("peer"))->stream;
  for (int round = 0; round < 5; ++round) {
    Publish("top", kPerCall);
    Publish("other", 1);
    EXPECT_EQ(Step()[stream], 1u);
    EXPECT_TRUE(HasMore());
    while (round % 2 == 1 && HasMore()) Step();  // or else a step would grow to serve everybody
  }
}

TEST_F(Steps, APullThatDoesNotWaitGetsItsMessagesInALateStepEvenFromDisk) {
  Begin(/*has_filters=*/true);
  h_->MakeSubscription("sub", "top");
  Publish("top", kPerCall);
  const ReceiverId pull =
      h_->machine().Pull(TestSubscription("sub"), 7, absl::ZeroDuration(), h_->now()).value();
  EXPECT_FALSE(Step().contains(pull));
  h_->Skip(absl::Seconds(3));
  h_->ledger().DropFromMemory();
  h_->Settle();
  EXPECT_THAT(h_->Take(pull), SizeIs(7));
}

TEST_F(Steps, ASubscriptionUsesItsLoadedMessagesInTheNextStep) {
  Begin(/*has_filters=*/true);
  h_->MakeSubscription("sub", "top");
  h_->Publish("top", testing::Messages(1));
  h_->ledger().DropFromMemory();
  const ReceiverId pull =
      h_->machine().Pull(TestSubscription("sub"), 1, absl::Seconds(1), h_->now()).value();
  ASSERT_THAT(Step(), IsEmpty());
  const LoadMessages load = h_->effects().loads.at(0);
  Publish("top", kPerCall);
  h_->ledger().Load(load);
  h_->machine().MessagesLoaded(load, h_->now());
  EXPECT_EQ(Step()[pull], 1u);
  EXPECT_TRUE(HasMore());
}

TEST_F(Steps, PublishesAndDeletionsBetweenStepsLoseNoMessageAndNoCount) {
  Begin(/*has_filters=*/true);
  std::mt19937 random(1);
  std::map<ReceiverId, std::size_t> received;
  const auto step = [&] {
    for (const auto& [stream, count] : Step()) received[stream] += count;
    ASSERT_EQ(h_->machine().Verify(), absl::OkStatus());
  };
  for (int round = 0; round < 12; ++round) {
    Publish("top", kCustomers * static_cast<int>(1 + random() % 3));
    if (random() % 2 == 0) {
      streams_.pop_back();
      const SubscriptionName last = TestSubscription(std::to_string(streams_.size()));
      ASSERT_TRUE(h_->machine().DeleteSubscription(last).ok());
    }
    step();
  }
  while (HasMore()) step();
  for (const ReceiverId stream : streams_) EXPECT_EQ(received[stream], published_ / kCustomers);
  const WorkBalance balance = h_->machine().Balance();
  EXPECT_EQ(balance.accepted, balance.waiting + h_->effects().removals.total());
}

}  // namespace
}  // namespace sluice::core::steps_test

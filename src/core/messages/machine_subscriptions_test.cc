// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "core/messages/machine.h"
#include "core/messages/testing/message_machine_harness.h"

// Subscriptions as resources, their acknowledgement ids, and their filters.

namespace sluice::core {
namespace {

using testing::DataOf;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using testing::kLease;
using testing::MessageMachineHarness;
using ::testing::SizeIs;
using testing::TestSubscription;
using testing::TestTopic;

TEST(Subscriptions, AreCreatedOnceForAnExistingTopic) {
  MessageMachineHarness harness;
  MessageMachine& machine = harness.machine();
  harness.MakeTopic("top");
  const Subscription made = harness.MakeSubscription("sub", "top", {.shown = "s"});
  EXPECT_EQ(made.topic, TestTopic("top"));
  EXPECT_EQ(*machine.GetSubscription(TestSubscription("sub")), made);
  const auto again =
      machine.CreateSubscription(TestSubscription("sub"), TestTopic("top"), {}, harness.now());
  EXPECT_EQ(again.status().code(), absl::StatusCode::kAlreadyExists);
  const auto orphan =
      machine.CreateSubscription(TestSubscription("two"), TestTopic("none"), {}, harness.now());
  EXPECT_EQ(orphan.status().code(), absl::StatusCode::kNotFound);
  EXPECT_THAT(orphan.status().message(), HasSubstr("projects/p/topics/none"));
  SubscriptionConfig config;
  config.dead_letters = DeadLetterPolicy{TestTopic("letters"), 5};
  const auto refused =
      machine.CreateSubscription(TestSubscription("two"), TestTopic("top"), config, harness.now());
  EXPECT_EQ(refused.status().code(), absl::StatusCode::kNotFound);
  EXPECT_THAT(refused.status().message(), HasSubstr("projects/p/topics/letters"));
  EXPECT_THAT(harness.ledger().subscriptions(), SizeIs(1));
}

TEST(Subscriptions, AreLimitedInNumberAndListedByProject) {
  MessageMachineHarness harness({.subscriptions_max = 3});
  harness.MakeTopic("top");
  for (const char* id : {"ccc", "aaa"}) harness.MakeSubscription(id, "top");
  MessageMachine& machine = harness.machine();
  ASSERT_TRUE(machine.CreateSubscription({"q", "bbb"}, TestTopic("top"), {}, harness.now()).ok());
  EXPECT_EQ(
      machine.CreateSubscription({"q", "ccc"}, TestTopic("top"), {}, harness.now()).status().code(),
      absl::StatusCode::kResourceExhausted);
  const auto listed = machine.ListSubscriptions("p", "aaa", 9);
  ASSERT_THAT(listed, SizeIs(1));
  EXPECT_EQ(listed[0].name.id, "ccc");
  EXPECT_THAT(machine.ListSubscriptions("p", "", 1), SizeIs(1));
  EXPECT_THAT(machine.ListSubscriptions("q", "", 9), SizeIs(1));
}

TEST(Subscriptions, EachHaveABacklogSinceTheirCreation) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("early", "top");
  harness.PublishData("top", {"a"});
  harness.MakeSubscription("late", "top");
  harness.PublishData("top", {"b"});
  harness.Restart();
  const auto early = harness.Pull("early");
  EXPECT_THAT(DataOf(early), ElementsAre("a", "b"));
  harness.Acknowledge("early", early);
  EXPECT_THAT(DataOf(harness.Pull("late")), ElementsAre("b"));
  EXPECT_EQ(harness.Stats("early").backlog, 0u);
  EXPECT_EQ(harness.Stats("late").backlog, 1u);
}

TEST(Subscriptions, LoseTheirBacklogWhenDetached) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  harness.PublishData("top", {"a"});
  const auto held = harness.Pull("sub");
  MessageMachine& machine = harness.machine();
  ASSERT_TRUE(machine.DetachSubscription(TestSubscription("sub")).ok());
  ASSERT_TRUE(machine.DetachSubscription(TestSubscription("sub")).ok()) << "twice is not an error";
  harness.PublishData("top", {"b"});
  EXPECT_TRUE(machine.GetSubscription(TestSubscription("sub"))->is_detached);
  EXPECT_THAT(machine.Peek(TestSubscription("sub"), 0, 1, harness.now())->messages, IsEmpty());
  EXPECT_EQ(
      machine.SeekToTime(TestSubscription("sub"), harness.now(), harness.now()).status().code(),
      absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(harness.CreateSnapshot("snap", "sub").status().code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(harness.Acknowledge("sub", held), ElementsAre(AckOutcome::kStale));
  EXPECT_EQ(harness.Stats("sub").backlog, 0u);
  harness.Restart();
  EXPECT_EQ(harness.Stats("sub").backlog, 0u);
  EXPECT_TRUE(harness.machine().GetSubscription(TestSubscription("sub"))->is_detached);
  EXPECT_EQ(harness.machine().DetachSubscription(TestSubscription("none")).code(),
            absl::StatusCode::kNotFound);
}

TEST(Subscriptions, RejectForeignIdsAndApplyTheOthers) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  const Subscription sub = harness.MakeSubscription("sub", "top");
  const Subscription other = harness.MakeSubscription("other", "top");
  harness.PublishData("top", {"a", "b"});
  const auto held = harness.Pull("sub");
  const auto its = harness.Pull("other");
  ASSERT_THAT(held, SizeIs(2));
  MessageMachine& machine = harness.machine();
  const Duration minute = absl::Minutes(1);
  for (const AckId& foreign : {AckId{other.incarnation, its.at(0).token}, AckId{}}) {
    const std::vector<AckId> extended = {foreign, {sub.incarnation, held[0].token}};
    EXPECT_EQ(
        machine.ModifyDeadlines(TestSubscription("sub"), extended, {&minute, 1}, harness.now())
            .status()
            .code(),
        absl::StatusCode::kInvalidArgument);
  }
  const std::vector<AckId> done = {AckId{}, {sub.incarnation, held[1].token}};
  EXPECT_EQ(machine.Acknowledge(TestSubscription("sub"), done, harness.now()).status().code(),
            absl::StatusCode::kInvalidArgument);
  harness.RunFor(minute - absl::Microseconds(1));
  EXPECT_THAT(harness.Pull("sub"), IsEmpty());
  harness.RunFor(absl::Microseconds(1));
  EXPECT_THAT(DataOf(harness.Pull("sub")), ElementsAre("a"));
}

TEST(Subscriptions, ReportForeignIdsAsStaleWithExactlyOnce) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  const Subscription sub = harness.MakeSubscription("sub", "top", {.is_exactly_once = true});
  harness.PublishData("top", {"a"});
  const std::vector<AckId> ids = {AckId{}, {sub.incarnation, harness.Pull("sub").at(0).token}};
  const auto report = harness.machine().Acknowledge(TestSubscription("sub"), ids, harness.now());
  ASSERT_TRUE(report.ok());
  EXPECT_THAT(report->outcomes, ElementsAre(AckOutcome::kStale, AckOutcome::kDone));
}

// A client that does not know of the deletion still sends them.
TEST(Subscriptions, TreatIdsOfADeletedSubscriptionAsStale) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  const Subscription first = harness.MakeSubscription("sub", "top");
  harness.PublishData("top", {"a"});
  const auto held = harness.Pull("sub");
  ASSERT_THAT(held, SizeIs(1));
  MessageMachine& machine = harness.machine();
  ASSERT_TRUE(machine.DeleteSubscription(TestSubscription("sub")).ok());
  const AckId id{first.incarnation, held[0].token};
  EXPECT_EQ(machine.Acknowledge(TestSubscription("sub"), {{id}}, harness.now()).status().code(),
            absl::StatusCode::kNotFound);
  harness.MakeSubscription("sub", "top");
  EXPECT_THAT(machine.Acknowledge(TestSubscription("sub"), {{id}}, harness.now())->outcomes,
              ElementsAre(AckOutcome::kStale));
  const Duration zero;
  EXPECT_THAT(
      machine.ModifyDeadlines(TestSubscription("sub"), {{id}}, {&zero, 1}, harness.now())->outcomes,
      ElementsAre(AckOutcome::kStale));
}

TEST(Subscriptions, ExtendLeasesTogetherOrOneByOne) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  const Subscription sub = harness.MakeSubscription("sub", "top");
  harness.PublishData("top", {"a", "b"});
  const auto held = harness.Pull("sub");
  ASSERT_THAT(held, SizeIs(2));
  const std::vector<AckId> ids = {{sub.incarnation, held[0].token},
                                  {sub.incarnation, held[1].token}};
  const std::vector<Duration> each = {absl::Seconds(30), absl::ZeroDuration()};
  EXPECT_THAT(harness.machine()
                  .ModifyDeadlines(TestSubscription("sub"), ids, each, harness.now())
                  ->outcomes,
              Each(AckOutcome::kDone));
  harness.Settle();
  EXPECT_THAT(DataOf(harness.Pull("sub")), ElementsAre("b"));
  harness.RunFor(absl::Seconds(30) - absl::Microseconds(1));
  EXPECT_THAT(DataOf(harness.Pull("sub")), ElementsAre("b"));
  harness.RunFor(absl::Microseconds(1));
  EXPECT_THAT(DataOf(harness.Pull("sub")), ElementsAre("a"));
}

TEST(Subscriptions, DeliverOnlyMessagesThatMatchTheFilter) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top", {.is_ordered = true, .filter = "attributes:match"});
  harness.Publish(
      "top",
      {{"a", "k", {{"match", "1"}}}, {"b", "k", {{"other", "1"}}}, {"c", "k", {{"match", "2"}}}});
  const auto messages = harness.Pull("sub");
  EXPECT_THAT(DataOf(messages), ElementsAre("a", "c"));
  EXPECT_THAT(harness.Acknowledge("sub", messages), Each(AckOutcome::kDone));
  harness.Settle();
  EXPECT_EQ(harness.Stats("sub").backlog, 0u);
}

}  // namespace
}  // namespace sluice::core

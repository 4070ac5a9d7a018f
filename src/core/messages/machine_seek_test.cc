// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/messages/machine.h"
#include "core/messages/testing/message_machine_harness.h"
#include "core/messages/testing/timed_messages_test_base.h"

// Seeks to times and snapshots.

namespace sluice::core {
namespace {

using testing::DataOf;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using testing::kLease;
using testing::MessageMachineHarness;
using ::testing::SizeIs;
using testing::TestSnapshot;
using testing::TestSubscription;
using testing::TestTopic;

class Seek : public testing::TimedMessagesTest {};

TEST_F(Seek, BackRestoresMessagesThatTheSubscriptionRetains) {
  harness_.MakeSubscription("sub", "top", {.retains_acked = true});
  const Time begin = harness_.now();
  Publish({"a", "b", "c"});
  Drain("sub");
  ASSERT_TRUE(harness_.SeekToTime("sub", begin + absl::Seconds(1)).ok());
  EXPECT_THAT(DataOf(harness_.Pull("sub")), ElementsAre("b", "c"));
  ASSERT_TRUE(harness_.SeekToTime("sub", absl::UnixEpoch()).ok());
  EXPECT_THAT(DataOf(Drain("sub")), ElementsAre("a", "b", "c"));
}

TEST_F(Seek, BackRestoresNothingOlderThanTheSubscription) {
  harness_.MakeSubscription("slow", "top");  // keeps them on disk
  Publish({"a"});
  harness_.MakeSubscription("sub", "top", {.retains_acked = true});
  Publish({"b"});
  Drain("sub");
  harness_.Restart();
  ASSERT_TRUE(harness_.SeekToTime("sub", absl::UnixEpoch()).ok());
  EXPECT_THAT(DataOf(harness_.Pull("sub")), ElementsAre("b"));
}

TEST_F(Seek, BackRestoresNothingWithoutRetention) {
  harness_.MakeSubscription("sub", "top");
  harness_.MakeSubscription("slow", "top");  // keeps them on disk
  Publish({"a", "b"});
  Drain("sub");
  Publish({"c"});
  ASSERT_TRUE(harness_.SeekToTime("sub", absl::UnixEpoch()).ok());
  EXPECT_THAT(DataOf(harness_.Pull("sub")), ElementsAre("c"));
}

TEST_F(Seek, BackRestoresMessagesThatTheTopicRetains) {
  harness_.MakeTopic("kept", {.retention = absl::Hours(1)});
  harness_.PublishData("kept", {"before any subscription"});
  harness_.RunFor(absl::Seconds(1));
  harness_.MakeSubscription("sub", "kept");
  EXPECT_THAT(harness_.Pull("sub"), IsEmpty());
  ASSERT_TRUE(harness_.SeekToTime("sub", harness_.now() - absl::Minutes(1)).ok());
  EXPECT_THAT(DataOf(harness_.Pull("sub")), ElementsAre("before any subscription"));
}

TEST_F(Seek, BackRestoresMessagesRetainedByTheServersDefault) {
  MessageMachineHarness harness({.topic_retention_default = absl::Hours(1)});
  EXPECT_FALSE(harness.MakeTopic("top").config.retention.has_value());
  EXPECT_EQ(harness.MakeSubscription("sub", "top").topic_retention, absl::Hours(1)) << "what holds";
  harness.PublishData("top", {"a"});
  const auto messages = harness.Pull("sub");
  harness.Acknowledge("sub", messages);
  ASSERT_TRUE(harness.SeekToTime("sub", harness.now() - absl::Minutes(1)).ok());
  EXPECT_THAT(DataOf(harness.Pull("sub")), ElementsAre("a"));
}

TEST_F(Seek, ForwardDropsTheBacklogAndKeepsNewMessages) {
  harness_.MakeSubscription("sub", "top");
  Publish({"a", "b"});
  ASSERT_TRUE(harness_.SeekToTime("sub", harness_.now() + absl::Hours(1)).ok());
  EXPECT_THAT(harness_.Pull("sub"), IsEmpty());
  Publish({"c"});
  EXPECT_THAT(DataOf(harness_.Pull("sub")), ElementsAre("c"));
}

TEST_F(Seek, ForwardAndBackRestoresRetainedMessages) {
  harness_.MakeSubscription("sub", "top", {.retains_acked = true});
  const Time begin = harness_.now();
  Publish({"a", "b"});
  ASSERT_TRUE(harness_.SeekToTime("sub", harness_.now() + absl::Hours(1)).ok());
  EXPECT_THAT(harness_.Pull("sub"), IsEmpty());
  ASSERT_TRUE(harness_.SeekToTime("sub", begin).ok());
  EXPECT_THAT(DataOf(harness_.Pull("sub")), ElementsAre("a", "b"));
}

TEST_F(Seek, FindsATimeWithinTheBacklogExactly) {
  harness_.MakeSubscription("sub", "top");
  const Time begin = harness_.now();
  Publish({"a", "b", "c"});
  ASSERT_TRUE(harness_.SeekToTime("sub", begin + absl::Seconds(1) + absl::Microseconds(1)).ok());
  EXPECT_THAT(DataOf(harness_.Pull("sub")), ElementsAre("c"));
}

TEST_F(Seek, EndsLeasesAndResetsAttempts) {
  harness_.MakeTopic("dead");
  harness_.MakeSubscription(
      "sub", "top",
      {.retains_acked = true, .dead_letters = DeadLetterPolicy{TestTopic("dead"), 5}});
  const Time begin = harness_.now();
  harness_.PublishData("top", {"a"});
  harness_.Nack("sub", harness_.Pull("sub"));
  const auto held = harness_.Pull("sub");
  ASSERT_THAT(held, SizeIs(1));
  EXPECT_EQ(held[0].attempt, 2);
  ASSERT_TRUE(harness_.SeekToTime("sub", begin).ok());
  const auto again = harness_.Pull("sub");
  ASSERT_THAT(again, SizeIs(1));
  EXPECT_EQ(again[0].attempt, 1);
  EXPECT_THAT(harness_.Acknowledge("sub", held), ElementsAre(AckOutcome::kStale));
  harness_.Restart();
  EXPECT_THAT(harness_.Pull("sub"), SizeIs(1));
}

TEST_F(Seek, FreesTheCreditOfStreams) {
  harness_.MakeSubscription("sub", "top", {.retains_acked = true});
  const ReceiverId stream =
      harness_.OpenStream("sub", {.lease = kLease, .outstanding_max = 2})->stream;
  const Time begin = harness_.now();
  harness_.PublishData("top", {"a", "b"});
  const auto held = harness_.Take(stream);
  ASSERT_THAT(held, SizeIs(2));
  ASSERT_TRUE(harness_.SeekToTime("sub", begin).ok());
  EXPECT_THAT(harness_.Take(stream), SizeIs(2));
  harness_.Acknowledge("sub", held);
  harness_.PublishData("top", {"c"});
  EXPECT_THAT(harness_.Take(stream), IsEmpty()) << "acknowledging old copies makes no room";
}

TEST_F(Seek, ReplaysInTheOrderOfAKeyAgainAndAgain) {
  harness_.MakeSubscription("sub", "top", {.retains_acked = true, .is_ordered = true});
  const Time begin = harness_.now();
  std::vector<std::string> data;
  for (int i = 0; i < 50; ++i) data.push_back(std::to_string(i));
  harness_.PublishData("top", data, "k");
  for (int round = 0; round < 5; ++round) {
    EXPECT_EQ(DataOf(Drain("sub")), data) << round;
    ASSERT_TRUE(harness_.SeekToTime("sub", begin).ok());
    if (round == 2) harness_.Restart();
  }
}

TEST_F(Seek, CompletesWhenTheSubscriptionIsDeletedMeanwhile) {
  harness_.MakeSubscription("sub", "top");
  Publish({"a"});
  const auto query =
      harness_.machine().SeekToTime(TestSubscription("sub"), absl::UnixEpoch(), harness_.now());
  ASSERT_TRUE(query.ok());
  ASSERT_NE(*query, 0u);
  ASSERT_THAT(harness_.effects().time_queries, SizeIs(1));
  const FindByTime asked = harness_.effects().time_queries[0];
  ASSERT_TRUE(harness_.machine().DeleteSubscription(TestSubscription("sub")).ok());
  EXPECT_FALSE(harness_.machine().TimeFound(asked, 1, harness_.now()))
      << "only a preview has counts";
  EXPECT_TRUE(harness_.machine().Verify().ok());
}

// --- Snapshots ---

TEST_F(Seek, ToASnapshotRestoresItsBacklogAndDeliversLaterMessages) {
  harness_.MakeSubscription("sub", "top");
  harness_.MakeSubscription("twin", "top");
  Publish({"o1", "o2", "o3"});
  harness_.Acknowledge("sub", harness_.Pull("sub", 1));
  Drain("twin");
  ASSERT_TRUE(harness_.CreateSnapshot("snap", "sub").ok());
  Publish({"o4", "o5"});
  harness_.RunFor(kLease);
  Drain("sub");
  Drain("twin");
  harness_.Restart();
  ASSERT_TRUE(harness_.SeekToSnapshot("sub", "snap").ok());
  EXPECT_THAT(DataOf(Drain("sub")), ElementsAre("o2", "o3", "o4", "o5"));
  EXPECT_THAT(harness_.Pull("sub"), IsEmpty());
  ASSERT_TRUE(harness_.machine().DeleteSubscription(TestSubscription("sub")).ok());
  ASSERT_TRUE(harness_.SeekToSnapshot("twin", "snap").ok());
  EXPECT_THAT(DataOf(Drain("twin")), ElementsAre("o2", "o3", "o4", "o5"));
}

TEST_F(Seek, BackRestoresMessagesThatASnapshotBroughtBack) {
  harness_.MakeSubscription("old", "top");
  const Time begin = harness_.now();
  Publish({"a"});
  ASSERT_TRUE(harness_.CreateSnapshot("snap", "old").ok());
  harness_.MakeSubscription("sub", "top", {.retains_acked = true});
  ASSERT_TRUE(harness_.SeekToSnapshot("sub", "snap").ok());
  EXPECT_THAT(DataOf(Drain("sub")), ElementsAre("a"));
  ASSERT_TRUE(harness_.SeekToTime("sub", begin).ok());
  EXPECT_THAT(DataOf(Drain("sub")), ElementsAre("a"));
}

TEST_F(Seek, ToASnapshotRequiresTheSameTopic) {
  harness_.MakeSubscription("sub", "top");
  harness_.MakeTopic("else");
  harness_.MakeSubscription("other", "else");
  ASSERT_TRUE(harness_.CreateSnapshot("snap", "sub").ok());
  EXPECT_EQ(harness_.SeekToSnapshot("other", "snap").code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(harness_.SeekToSnapshot("sub", "none").code(), absl::StatusCode::kNotFound);
  EXPECT_EQ(harness_.SeekToSnapshot("none", "snap").code(), absl::StatusCode::kNotFound);
  // A topic that is created again under the same name is another one.
  ASSERT_TRUE(harness_.machine().DeleteTopic(TestTopic("top")).ok());
  harness_.MakeTopic("top");
  harness_.MakeSubscription("newer", "top");
  EXPECT_EQ(harness_.SeekToSnapshot("newer", "snap").code(), absl::StatusCode::kFailedPrecondition);
}

TEST_F(Seek, SnapshotsLiveAWeekLessTheAgeOfTheirOldestMessage) {
  harness_.MakeSubscription("sub", "top");
  EXPECT_EQ(harness_.CreateSnapshot("empty", "sub")->expire_time,
            harness_.now() + absl::Hours(168));
  harness_.PublishData("top", {"a"});
  harness_.Skip(absl::Hours(100));
  harness_.Settle();
  harness_.ledger().DropFromMemory();
  EXPECT_EQ(harness_.CreateSnapshot("old", "sub")->expire_time, harness_.now() + absl::Hours(68));
  harness_.Skip(absl::Hours(67));
  harness_.Settle();
  EXPECT_EQ(harness_.CreateSnapshot("older", "sub")->expire_time, harness_.now() + absl::Hours(1));
  harness_.Skip(absl::Microseconds(1));
  EXPECT_EQ(harness_.CreateSnapshot("oldest", "sub").status().code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(harness_.CreateSnapshot("old", "sub").status().code(),
            absl::StatusCode::kAlreadyExists);
}

TEST_F(Seek, SnapshotsAreListedChangedAndDeleted) {
  harness_.MakeSubscription("sub", "top");
  Publish({"a"});
  Drain("sub");
  const Snapshot snap = *harness_.CreateSnapshot("snap-b", "sub");
  ASSERT_TRUE(harness_.CreateSnapshot("snap-a", "sub").ok());
  MessageMachine& machine = harness_.machine();
  ASSERT_THAT(snap.done, SizeIs(1));
  Snapshot listed = snap;
  listed.done.clear();
  EXPECT_THAT(machine.ListSnapshots("p", "snap-a", 9), ElementsAre(listed));
  EXPECT_THAT(machine.ListSnapshots("p", "", 1), SizeIs(1));
  EXPECT_THAT(machine.ListSnapshots("q", "", 9), IsEmpty());
  const Time sooner = harness_.now() + absl::Minutes(5);
  const auto changed = machine.UpdateSnapshot(TestSnapshot("snap-b"),
                                              [&](const Snapshot& before) -> StatusOr<Snapshot> {
                                                Snapshot after = before;
                                                after.shown = "labels";
                                                after.expire_time = sooner;
                                                after.topic_end = 99;  // ignored
                                                return after;
                                              });
  ASSERT_TRUE(changed.ok());
  EXPECT_EQ(changed->shown, "labels");
  EXPECT_EQ(changed->topic_end, snap.topic_end);
  EXPECT_EQ(*machine.GetSnapshot(TestSnapshot("snap-b")), *changed);
  harness_.RunFor(absl::Minutes(5) + absl::Seconds(5));
  EXPECT_EQ(machine.GetSnapshot(TestSnapshot("snap-b")).status().code(),
            absl::StatusCode::kNotFound);
  ASSERT_TRUE(machine.DeleteSnapshot(TestSnapshot("snap-a")).ok());
  EXPECT_EQ(machine.DeleteSnapshot(TestSnapshot("snap-a")).code(), absl::StatusCode::kNotFound);
}

TEST_F(Seek, SnapshotsAreLimitedInNumber) {
  MessageMachineHarness harness({.snapshots_max = 1});
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  ASSERT_TRUE(harness.CreateSnapshot("one", "sub").ok());
  EXPECT_EQ(harness.CreateSnapshot("two", "sub").status().code(),
            absl::StatusCode::kResourceExhausted);
}

TEST_F(Seek, APreviewCountsWhatTheSeekDoesAndChangesNothing) {
  harness_.MakeSubscription("sub", "top", {.retains_acked = true});
  const Time begin = harness_.now();
  Publish({"a", "b", "c", "d", "e"});
  ASSERT_TRUE(harness_.CreateSnapshot("snap", "sub").ok());
  const auto messages = harness_.Pull("sub");
  harness_.Acknowledge("sub", {messages.at(1), messages.at(3), messages.at(4)});
  const auto preview = [this](const SeekTarget& target) {
    const SeekCounts counts = harness_.PreviewSeek(TestSubscription("sub"), target).value();
    return std::vector{counts.discarded, counts.replayed};
  };
  EXPECT_THAT(preview(harness_.now() + absl::Hours(1)), ElementsAre(2, 0));
  EXPECT_THAT(preview(testing::TestSnapshot("snap")), ElementsAre(0, 3));
  EXPECT_THAT(preview(begin + absl::Seconds(2)), ElementsAre(1, 2));
  EXPECT_EQ(harness_.Stats("sub").leased, 2u);
  ASSERT_TRUE(harness_.SeekToTime("sub", begin + absl::Seconds(2)).ok());
  EXPECT_THAT(DataOf(harness_.Pull("sub")), ElementsAre("c", "d", "e"));
}

}  // namespace
}  // namespace sluice::core

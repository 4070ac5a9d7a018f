// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <string>
#include <utility>
#include <vector>

#include "core/messages/machine.h"
#include "core/messages/testing/message_machine_harness.h"
#include "core/messages/testing/timed_messages_test_base.h"

// Retention of messages, their release from the disk, and the expiration of subscriptions.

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

class Retention : public testing::TimedMessagesTest {
 protected:
  MessageSequence first_kept() { return harness_.ledger().extents().at(topic_).first_kept; }
};

// --- Retention and release ---

TEST_F(Retention, ThousandsOfMessagesAreReleasedBeforeTheMaintenance) {
  harness_.MakeSubscription("one", "top");
  harness_.MakeSubscription("two", "top");
  for (int i = 0; i < 3; ++i) harness_.Publish("top", testing::Messages(1000));
  for (int i = 0; i < 3; ++i) harness_.Acknowledge("one", harness_.Pull("one"));
  harness_.Skip(absl::Milliseconds(100));
  for (int i = 0; i < 2; ++i) harness_.Acknowledge("two", harness_.Pull("two"));
  EXPECT_EQ(first_kept(), 1u) << "the second subscription is done with too few";
  harness_.Acknowledge("two", harness_.Pull("two", 500));
  EXPECT_EQ(first_kept(), 2501u);
  EXPECT_THAT(harness_.Pull("two"), SizeIs(500));
}

TEST_F(Retention, MessagesAreReleasedOnceAllSubscriptionsAcknowledgedThem) {
  harness_.MakeSubscription("one", "top");
  harness_.MakeSubscription("two", "top");
  Publish({"a", "b", "c"});
  Drain("one");
  harness_.RunFor(absl::Seconds(5));
  EXPECT_EQ(stored(), 3u);
  harness_.Acknowledge("two", harness_.Pull("two", 2));
  harness_.RunFor(absl::Seconds(5));
  EXPECT_EQ(stored(), 1u);
  EXPECT_EQ(first_kept(), 3u);
  ASSERT_TRUE(harness_.machine().DeleteSubscription(TestSubscription("two")).ok());
  harness_.RunFor(absl::Seconds(5));
  EXPECT_EQ(stored(), 0u);
  Publish({"d"});
  EXPECT_THAT(DataOf(harness_.Pull("one")), ElementsAre("d"));
}

TEST_F(Retention, MessagesAreKeptForASnapshotUntilItIsGone) {
  harness_.MakeSubscription("sub", "top");
  Publish({"a", "b"});
  harness_.Acknowledge("sub", harness_.Pull("sub", 1));
  ASSERT_TRUE(harness_.CreateSnapshot("snap", "sub").ok());
  Drain("sub");
  harness_.RunFor(absl::Seconds(5));
  EXPECT_EQ(stored(), 1u);
  ASSERT_TRUE(harness_.machine().DeleteTopic(TestTopic("top")).ok());
  ASSERT_TRUE(harness_.machine().DeleteSubscription(TestSubscription("sub")).ok());
  harness_.RunFor(absl::Seconds(5));
  EXPECT_EQ(stored(), 1u);
  harness_.Restart();
  ASSERT_TRUE(harness_.machine().DeleteSnapshot(TestSnapshot("snap")).ok());
  harness_.Settle();
  EXPECT_EQ(stored(), 0u);
  EXPECT_THAT(harness_.ledger().extents(), IsEmpty());
}

TEST_F(Retention, MessagesAfterAWaitingOneAreReleasedUnlessASnapshotNeedsThem) {
  harness_.machine().BeginIds(1);
  harness_.MakeSubscription("sub", "top");
  Publish({"a", "b", "c", "d"});
  harness_.Pull("sub", 1);
  harness_.Acknowledge("sub", harness_.Pull("sub", 1));
  ASSERT_TRUE(harness_.CreateSnapshot("snap", "sub").ok());
  harness_.Acknowledge("sub", harness_.Pull("sub", 1));
  const auto released = [this] {
    std::string flags;
    for (MessageSequence each = 1; each <= 4; ++each)
      flags += harness_.machine().IsReleased(topic_, each) ? 'x' : '-';
    return flags;
  };
  harness_.RunFor(absl::Seconds(15));
  EXPECT_EQ(released(), "-x--");
  ASSERT_TRUE(harness_.machine().DeleteSnapshot(TestSnapshot("snap")).ok());
  harness_.RunFor(absl::Seconds(15));
  harness_.Restart();
  EXPECT_EQ(released(), "-xx-");
}

TEST(Release, AMessageIsReleasedExactlyIfNoSubscriptionOrSnapshotNeedsIt) {
  constexpr int kCount = 40;
  for (unsigned seed = 0; seed < 40; ++seed) {
    std::mt19937 random(seed);
    MessageMachineHarness harness;
    harness.machine().BeginIds(1);
    const Incarnation topic = harness.MakeTopic("top").incarnation;
    const std::vector<std::string> names{"one", "two", "three"};
    for (const std::string& name : names) harness.MakeSubscription(name, "top");
    harness.Publish("top", testing::Messages(kCount));
    std::vector<bool> is_needed(kCount + 1);
    for (const std::string& name : names) {
      const std::size_t pulled = kCount - random() % 4;
      std::vector<DeliveredMessage> left;
      for (const DeliveredMessage& message : harness.Pull(name, pulled)) {
        if (random() % 6 == 0) {
          is_needed[message.token.sequence] = true;
          left.push_back(message);
        } else {
          harness.Acknowledge(name, {message});
        }
      }
      for (std::size_t fresh = pulled + 1; fresh <= kCount; ++fresh) is_needed[fresh] = true;
      if (random() % 3 != 0) continue;
      ASSERT_TRUE(harness.CreateSnapshot(name, name).ok());
      harness.Acknowledge(name, left);
    }
    harness.RunFor(absl::Seconds(15));
    for (MessageSequence each = 1; each <= kCount; ++each)
      ASSERT_NE(harness.machine().IsReleased(topic, each), is_needed[each]) << seed << " " << each;
  }
}

const testing::TestMessage kWanted{"wanted", "k", {{"wanted", ""}}};

TEST_F(Retention, AnIdleSubscriptionHoldsOnlyWhatItsFilterMatches) {
  harness_.MakeSubscription("sub", "top", {.is_ordered = true, .filter = "attributes:wanted"});
  for (int i = 0; i < 3; ++i) {
    harness_.Publish("top", {kWanted});
    harness_.Publish("top", testing::Messages(5000));
  }
  harness_.Skip(absl::Seconds(5));
  harness_.Settle();
  EXPECT_GT(harness_.Stats("sub").backlog, 10'000u) << "a step is bounded";
  harness_.RunFor(absl::Seconds(1));
  EXPECT_EQ(harness_.Stats("sub").held, 0u);
  EXPECT_EQ(harness_.effects().removals.total(), 15'000u);
  harness_.Restart();
  EXPECT_EQ(harness_.Stats("sub").backlog, 3u);
  harness_.machine().BeginIds(1);
  harness_.RunFor(absl::Seconds(15));
  EXPECT_TRUE(harness_.machine().IsReleased(topic_, 15'003));
  EXPECT_THAT(DataOf(Drain("sub")), ElementsAre("wanted", "wanted", "wanted"));
}

TEST(FilteredRuns, EachUnwantedMessageIsCountedOnceWhoeverSkipsIt) {
  for (unsigned seed = 0; seed < 40; ++seed) {
    std::mt19937 random(seed);
    MessageMachineHarness harness;
    harness.MakeTopic("top");
    harness.MakeSubscription("sub", "top", {.filter = "attributes:wanted"});
    std::size_t wanted = 0;
    std::size_t unwanted = 0;
    std::size_t received = 0;
    const auto pull = [&](std::size_t count) {
      const auto messages = harness.Pull("sub", count);
      harness.Acknowledge("sub", messages);
      received += messages.size();
    };
    for (int round = 0; round < 30; ++round) {
      auto messages = testing::Messages(static_cast<int>(1 + random() % 8));
      for (testing::TestMessage& each : messages) {
        const bool is_wanted = random() % 4 == 0;
        if (is_wanted) each = kWanted;
        ++(is_wanted ? wanted : unwanted);
      }
      harness.Publish("top", messages);
      if (random() % 4 == 0) harness.ledger().DropFromMemory();
      if (random() % 4 == 0) harness.RunFor(absl::Seconds(11));  // filters in the background
      if (random() % 3 == 0) pull(1);
    }
    for (std::size_t i = 0; i <= wanted; ++i) pull(1);
    ASSERT_EQ(received, wanted) << seed;
    ASSERT_EQ(harness.effects().removals.total(), unwanted) << seed;
  }
}

TEST_F(Retention, AnIdleFilterReadsABacklogFromDiskOnce) {
  for (const char* id : {"one", "two"}) {
    harness_.MakeSubscription(id, "top", {.filter = "attributes:wanted"});
  }
  for (int i = 0; i < 10; ++i) harness_.Publish("top", {kWanted, {"other"}});
  harness_.ledger().SetBatchesPerLoad(1);
  for (int i = 0; i < 3; ++i) {
    harness_.ledger().DropFromMemory();
    harness_.RunFor(absl::Seconds(10));
    EXPECT_EQ(harness_.loads(), 10);
  }
  EXPECT_EQ(harness_.Stats("two").backlog, 10u);
}

TEST_F(Retention, AnIdleFilterIsAppliedAgainAfterASeek) {
  harness_.MakeSubscription("sub", "top", {.retains_acked = true, .filter = "attributes:wanted"});
  harness_.Publish("top", {{"other"}, kWanted, {"other"}});
  Drain("sub");
  harness_.RunFor(absl::Seconds(15));
  ASSERT_TRUE(harness_.SeekToTime("sub", absl::UnixEpoch()).ok());
  EXPECT_EQ(harness_.Stats("sub").backlog, 3u);
  harness_.RunFor(absl::Seconds(15));
  EXPECT_EQ(harness_.Stats("sub").backlog, 1u);
  EXPECT_THAT(DataOf(Drain("sub")), ElementsAre("wanted"));
}

TEST_F(Retention, AFilterThatHasNeverMatchedKeepsASmallBacklog) {
  harness_.MakeSubscription("sub", "top", {.filter = "attributes:mistyped"});
  for (const std::uint64_t backlog : {10u, 0u}) {
    harness_.Publish("top", testing::Messages(10, std::string(1u << 20, 'x')));
    harness_.RunFor(absl::Minutes(1));
    EXPECT_EQ(harness_.Stats("sub").backlog, backlog);
  }
}

TEST(IdleFilter, StopsAtTheLimitOfRanges) {
  MessageMachineHarness harness({.held_max = 5});
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top", {.filter = "attributes:wanted"});
  for (int i = 0; i < 10; ++i) harness.Publish("top", {kWanted, {"other"}});
  harness.RunFor(absl::Seconds(15));
  EXPECT_EQ(harness.Stats("sub").backlog, 15u);
}

TEST_F(Retention, UnacknowledgedMessagesExpire) {
  harness_.MakeSubscription("sub", "top", {.retention = absl::Minutes(10)});
  Publish({"a"});
  harness_.RunFor(absl::Minutes(5));
  Publish({"b"});
  harness_.RunFor(absl::Minutes(5) - absl::Seconds(2));
  EXPECT_EQ(harness_.Stats("sub").backlog, 2u);
  harness_.RunFor(absl::Seconds(20));
  EXPECT_EQ(harness_.Stats("sub").backlog, 1u);
  EXPECT_THAT(DataOf(harness_.Pull("sub")), ElementsAre("b"));
  EXPECT_EQ(stored(), 1u);
  harness_.RunFor(absl::Minutes(5) + absl::Seconds(20));
  EXPECT_EQ(harness_.Stats("sub").backlog, 0u);
  EXPECT_EQ(stored(), 0u);
}

// They would otherwise expire again within seconds.
TEST_F(Retention, MessagesThatASeekBroughtBackAreKeptAsIfNew) {
  harness_.MakeTopic("kept", {.retention = absl::Hours(5)});
  harness_.PublishData("kept", {"a"});
  harness_.RunFor(absl::Minutes(20));
  harness_.MakeSubscription("sub", "kept", {.retention = absl::Minutes(10)});
  harness_.PublishData("kept", {"b"});
  ASSERT_TRUE(harness_.SeekToTime("sub", absl::UnixEpoch()).ok());
  harness_.RunFor(absl::Minutes(5));
  harness_.Restart();
  harness_.RunFor(absl::Minutes(4));
  EXPECT_THAT(DataOf(harness_.Pull("sub")), ElementsAre("a", "b"));
  harness_.RunFor(absl::Minutes(2));
  EXPECT_THAT(harness_.Pull("sub"), IsEmpty());
}

TEST_F(Retention, AnExpirationSearchDoesNotUndoAConcurrentSeek) {
  harness_.MakeSubscription("sub", "top", {.retains_acked = true, .retention = absl::Minutes(10)});
  Publish({"a", "b"});
  Drain("sub");
  harness_.Skip(absl::Minutes(11));
  harness_.machine().Advance(harness_.now());
  ASSERT_THAT(harness_.effects().time_queries, SizeIs(1));
  const FindByTime asked = std::exchange(harness_.effects().time_queries, {})[0];
  ASSERT_TRUE(harness_.SeekToTime("sub", absl::UnixEpoch()).ok());
  harness_.machine().TimeFound(asked, 3, harness_.now());
  EXPECT_THAT(DataOf(harness_.Pull("sub")), ElementsAre("a", "b"));
}

TEST_F(Retention, RetainedMessagesExpire) {
  harness_.MakeSubscription("sub", "top", {.retains_acked = true, .retention = absl::Minutes(10)});
  Publish({"a"});
  Drain("sub");
  harness_.RunFor(absl::Minutes(9));
  EXPECT_EQ(stored(), 1u);
  harness_.RunFor(absl::Minutes(2));
  EXPECT_EQ(stored(), 0u);
}

TEST_F(Retention, AShorterRetentionAppliesToStoredMessages) {
  harness_.MakeTopic("kept", {.retention = absl::Hours(5)});
  const Incarnation kept = harness_.machine().GetTopic(TestTopic("kept"))->incarnation;
  harness_.PublishData("kept", {"a"});
  harness_.RunFor(absl::Minutes(30));
  EXPECT_EQ(harness_.ledger().StoredCount(kept), 1u);
  const auto shorter = [](const TopicConfig& config) -> StatusOr<TopicConfig> {
    TopicConfig changed = config;
    changed.retention = absl::Minutes(20);
    return changed;
  };
  ASSERT_TRUE(harness_.machine().UpdateTopic(TestTopic("kept"), shorter).ok());
  harness_.RunFor(absl::Seconds(10));
  EXPECT_EQ(harness_.ledger().StoredCount(kept), 0u);
}

TEST_F(Retention, IsCappedByTheServerLimit) {
  MessageMachineHarness harness({.retention_max = absl::Hours(1)});
  const Incarnation topic = harness.MakeTopic("top", {.retention = absl::Hours(50)}).incarnation;
  harness.PublishData("top", {"a"});
  harness.RunFor(absl::Minutes(59));
  EXPECT_EQ(harness.ledger().StoredCount(topic), 1u);
  harness.RunFor(absl::Minutes(2));
  EXPECT_EQ(harness.ledger().StoredCount(topic), 0u);
}

TEST_F(Retention, ReleasedMessagesStayReleasedAfterARestart) {
  harness_.MakeSubscription("sub", "top", {.retention = absl::Minutes(10)});
  Publish({"a"});
  harness_.RunFor(absl::Minutes(9));
  Publish({"b"});
  harness_.RunFor(absl::Minutes(2));
  harness_.Restart();
  EXPECT_EQ(harness_.Stats("sub").backlog, 1u);
  EXPECT_THAT(DataOf(harness_.Pull("sub")), ElementsAre("b"));
}

// --- Expiration ---

TEST_F(Retention, UnusedSubscriptionsExpire) {
  harness_.MakeSubscription("used", "top", {.expiration = absl::Hours(24)});
  harness_.MakeSubscription("idle", "top", {.expiration = absl::Hours(24)});
  harness_.MakeSubscription("streamed", "top", {.expiration = absl::Hours(24)});
  harness_.MakeSubscription("eternal", "top", {.expiration = std::nullopt});
  const ReceiverId stream = harness_.OpenStream("streamed", {.lease = kLease})->stream;
  harness_.Skip(absl::Hours(23));
  harness_.Pull("used");
  harness_.Skip(absl::Hours(3));
  harness_.Settle();
  const auto exists = [&](const char* id) {
    return harness_.machine().GetSubscription(TestSubscription(id)).ok();
  };
  EXPECT_TRUE(exists("used"));
  EXPECT_FALSE(exists("idle"));
  EXPECT_TRUE(exists("streamed"));
  EXPECT_TRUE(exists("eternal"));
  harness_.machine().CloseStream(stream);
  harness_.Restart();
  harness_.Skip(absl::Hours(26));
  harness_.Settle();
  EXPECT_FALSE(exists("used"));
  EXPECT_TRUE(exists("eternal"));
}

TEST_F(Retention, ExpirationCountsFromTheEndOfTheLastStream) {
  harness_.MakeSubscription("sub", "top", {.expiration = absl::Hours(24)});
  const ReceiverId stream = harness_.OpenStream("sub", {.lease = kLease})->stream;
  harness_.Skip(absl::Hours(100));
  harness_.Settle();
  harness_.machine().CloseStream(stream);
  harness_.RunFor(absl::Minutes(1));
  EXPECT_TRUE(harness_.machine().GetSubscription(TestSubscription("sub")).ok());
  harness_.Skip(absl::Hours(25));
  harness_.Settle();
  EXPECT_FALSE(harness_.machine().GetSubscription(TestSubscription("sub")).ok());
}

TEST_F(Retention, NothingExpiresByTimeThatIsInDoubt) {
  harness_.MakeSubscription("sub", "top", {.expiration = absl::Hours(24)});
  Publish({"a"});
  ASSERT_TRUE(harness_.CreateSnapshot("snap", "sub").ok());
  const Duration jump = absl::Hours(24 * 40);
  harness_.Skip(jump);
  harness_.machine().SetClockDoubt({.span = jump, .since = harness_.now()});
  harness_.RunFor(absl::Minutes(9));
  EXPECT_TRUE(harness_.machine().GetSnapshot(TestSnapshot("snap")).ok());
  EXPECT_EQ(harness_.Stats("sub").backlog, 1u);
  harness_.machine().SetClockDoubt({});
  harness_.RunFor(absl::Minutes(1));
  EXPECT_FALSE(harness_.machine().GetSnapshot(TestSnapshot("snap")).ok());
  EXPECT_FALSE(harness_.machine().GetSubscription(TestSubscription("sub")).ok());
}

TEST_F(Retention, DowntimeDoesNotCountAndAnExpirationIsReported) {
  harness_.MakeSubscription("sub", "top", {.expiration = absl::Hours(24)});
  Publish({"a", "b"});
  const auto exists = [&] {
    return harness_.machine().GetSubscription(TestSubscription("sub")).ok();
  };
  for (int n = 0; n < 3; ++n) {
    harness_.RunFor(absl::Hours(5));
    harness_.Skip(absl::Hours(20));
    harness_.Restart();
    harness_.machine().AddDowntime(absl::Hours(20));
    harness_.Settle();
    ASSERT_TRUE(exists()) << n;
  }
  harness_.RunFor(absl::Hours(8));
  EXPECT_TRUE(exists());
  EXPECT_THAT(harness_.effects().expired, IsEmpty());
  harness_.RunFor(absl::Hours(2));
  EXPECT_FALSE(exists()) << "the hours at work count, over all lives";
  ASSERT_THAT(harness_.effects().expired, SizeIs(1));
  EXPECT_EQ(harness_.effects().expired[0].name, TestSubscription("sub"));
  EXPECT_EQ(harness_.effects().expired[0].backlog, 2u);
}

}  // namespace
}  // namespace sluice::core

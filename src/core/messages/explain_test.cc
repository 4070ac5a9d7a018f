// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "core/cold_read.h"
#include "core/messages/recent_items.h"
#include "core/messages/testing/message_machine_harness.h"

// The reasons why messages are not delivered, and Peek.

namespace sluice::core::explain_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using testing::kLease;
using testing::MessageMachineHarness;
using testing::TestSubscription;
using testing::TestTopic;
using Reason = MessageWait::Reason;

class Explain : public ::testing::Test {
 protected:
  explicit Explain(const MessageLimits& limits = {}) : harness_(limits) {
    harness_.MakeTopic("top");
    harness_.MakeTopic("dead");
  }

  /// Repeats the call until it needs no message from disk.
  template <typename Question>
  auto Ask(Question question) {
    for (;;) {
      auto answer = question();
      const bool is_cold = !answer.ok() && IsColdRead(answer.status());
      harness_.Settle();
      if (!is_cold) return answer;
    }
  }
  SubscriptionExplanation Of(std::optional<MessageSequence> message = std::nullopt) {
    auto explanation = Ask([&] {
      return harness_.machine().Explain(TestSubscription("sub"), message, harness_.now());
    });
    EXPECT_TRUE(explanation.ok()) << explanation.status();
    return explanation.ok() ? *std::move(explanation) : SubscriptionExplanation();
  }
  static std::vector<Reason> ReasonsOf(const std::vector<MessageWait>& waits) {
    std::vector<Reason> reasons;
    for (const MessageWait& wait : waits) reasons.push_back(wait.reason);
    return reasons;
  }
  std::vector<Reason> Reasons() { return ReasonsOf(Of().waits); }
  std::vector<Reason> Reasons(MessageSequence message) {
    return ReasonsOf(Of(message).message->waits);
  }
  MessagePage Peek(MessageSequence after = 0, std::size_t max = 100) {
    auto page = Ask([&] {
      return harness_.machine().Peek(TestSubscription("sub"), after, max, harness_.now());
    });
    EXPECT_TRUE(page.ok()) << page.status();
    return page.ok() ? *std::move(page) : MessagePage();
  }
  std::vector<MessageSequence> Peeked(MessageSequence after = 0, std::size_t max = 100) {
    std::vector<MessageSequence> sequences;
    for (const MessageExplanation& each : Peek(after, max).messages) {
      sequences.push_back(each.sequence);
    }
    return sequences;
  }

  MessageMachineHarness harness_;
};

TEST_F(Explain, BacklogWithoutReceiverIsReported) {
  harness_.MakeSubscription("sub", "top");
  EXPECT_THAT(Reasons(), ElementsAre(Reason::kNoBacklog));
  harness_.PublishData("top", {"a", "b"});
  EXPECT_THAT(Reasons(), ElementsAre(Reason::kNoReceiver));
  EXPECT_THAT(Reasons(1), ElementsAre(Reason::kNoReceiver));
  EXPECT_THAT(Reasons(2), ElementsAre(Reason::kBehind, Reason::kNoReceiver));
  EXPECT_EQ(Of(2).message->waits[0].other, 1u);
}

TEST_F(Explain, FullStreamIsListedWithItsMessages) {
  harness_.MakeSubscription("sub", "top");
  const StreamRequest request{
      .lease = kLease, .outstanding_max = 1, .client_id = "me", .peer = "ipv4:1.2.3.4:5"};
  const ReceiverId stream = harness_.OpenStream("sub", request)->stream;
  harness_.PublishData("top", {"a", "b"});
  ASSERT_EQ(harness_.Take(stream).size(), 1u);
  const SubscriptionExplanation why = Of(1);
  EXPECT_THAT(ReasonsOf(why.waits), ElementsAre(Reason::kNoCredit));
  ASSERT_EQ(why.receivers.size(), 1u);
  EXPECT_EQ(why.receivers[0].outstanding, 1);
  EXPECT_EQ(why.receivers[0].outstanding_max, 1);
  EXPECT_THAT(ReasonsOf(why.message->waits), ElementsAre(Reason::kLeased));
  EXPECT_EQ(why.message->waits[0].until, harness_.now() + kLease);
  ASSERT_TRUE(why.message->holder.has_value());
  EXPECT_EQ(why.message->holder->client_id, "me");
  EXPECT_EQ(why.message->holder->peer, "ipv4:1.2.3.4:5");
}

TEST_F(Explain, LeasesAndRetriesHaveATime) {
  harness_.MakeSubscription("sub", "top",
                            {.retry = MessageRetryPolicy{absl::Seconds(3), absl::Seconds(9)}});
  harness_.PublishData("top", {"a", "b"});
  const auto got = harness_.Pull("sub");
  EXPECT_THAT(Reasons(), ElementsAre(Reason::kAllLeased));
  EXPECT_EQ(Of().waits[0].until, harness_.now() + kLease);
  harness_.Acknowledge("sub", {got[0]});
  harness_.Nack("sub", {got[1]});
  EXPECT_THAT(Reasons(), ElementsAre(Reason::kAllRetried));
  EXPECT_EQ(Of().waits[0].until, harness_.now() + absl::Seconds(3));
  EXPECT_THAT(Reasons(1), ElementsAre(Reason::kDone));
  EXPECT_THAT(Reasons(2), ElementsAre(Reason::kRetried));
  EXPECT_EQ(Of(2).message->failures, 1);
}

TEST_F(Explain, BlockedMessageNamesTheEarlierOneOfItsKey) {
  harness_.MakeSubscription("sub", "top", {.is_ordered = true});
  harness_.PublishData("top", {"a", "b", "c"}, "k");
  const auto got = harness_.Pull("sub", 2);
  ASSERT_EQ(got.size(), 2u);
  harness_.Acknowledge("sub", {got[1]});
  EXPECT_THAT(Reasons(2), ElementsAre(Reason::kKept));
  EXPECT_EQ(Of(2).message->waits[0].other, 1u);
  // Another receiver meets the third, which must wait for the first.
  EXPECT_THAT(harness_.Pull("sub"), IsEmpty());
  EXPECT_THAT(Reasons(3), ElementsAre(Reason::kBehindKey));
  EXPECT_EQ(Of(3).message->waits[0].other, 1u);
  const StreamRequest request{.lease = kLease};
  ASSERT_TRUE(harness_.OpenStream("sub", request).ok());
  EXPECT_THAT(Reasons(), ElementsAre(Reason::kKeysTaken));
}

TEST_F(Explain, PeekOmitsFilteredMessages) {
  harness_.MakeSubscription("sub", "top", {.filter = "attributes:wanted"});
  harness_.Publish("top", {{"no"}, {"yes", "", {{"wanted", ""}}}});
  EXPECT_THAT(Reasons(1), ElementsAre(Reason::kFiltered)) << "before anybody pulled";
  EXPECT_THAT(Peeked(), ElementsAre(2));
  harness_.Acknowledge("sub", harness_.Pull("sub"));
  EXPECT_THAT(Reasons(1), ElementsAre(Reason::kFiltered)) << "also when it is done";
  EXPECT_THAT(Reasons(2), ElementsAre(Reason::kDone));
}

TEST_F(Explain, DeadLetterIsReportedWithItsNewSequence) {
  harness_.MakeSubscription("letters", "dead");
  harness_.PublishData("dead", {"an earlier one"});
  harness_.MakeSubscription("sub", "top", {.dead_letters = DeadLetterPolicy{TestTopic("dead"), 5}});
  harness_.PublishData("top", {"a"});
  for (int i = 0; i < 5; ++i) harness_.Nack("sub", harness_.Pull("sub"));
  const MessageWait wait = Of(1).message->waits.at(0);
  EXPECT_EQ(wait.reason, Reason::kDeadLettered);
  EXPECT_EQ(wait.other, 2u);
  EXPECT_EQ(Of().dead_letter_subscriptions, 1u);
  EXPECT_THAT(harness_.effects().unread_dead_letters, IsEmpty());
}

TEST_F(Explain, DeadLettersThatAConsumerPublishesAreCounted) {
  harness_.MakeTopic("kept", {.retention = absl::Hours(1)});
  harness_.MakeSubscription("sub", "top", {.dead_letters = DeadLetterPolicy{TestTopic("kept"), 5}});
  const auto letter_of = [](const std::string& subscription) {
    return testing::TestMessage{"a",
                                "",
                                {{"CloudPubSubDeadLetterSourceSubscription", subscription},
                                 {"CloudPubSubDeadLetterSourceSubscriptionProject", "p"}}};
  };
  harness_.Publish("kept", {letter_of("sub"), letter_of("other"), {"plain"}});
  harness_.Publish("top", {letter_of("sub")});  // a redrive
  EXPECT_EQ(harness_.Stats("sub").dead_lettered, 1u);
  harness_.MakeSubscription("letters", "kept");
  harness_.Publish("kept", {letter_of("sub")});
  EXPECT_EQ(harness_.Stats("sub").dead_lettered, 2u);
  EXPECT_EQ(harness_.Stats("sub").dead_lettered_unread, 1u);
}

TEST_F(Explain, UnreadDeadLettersAreReportedOnceAndCounted) {
  harness_.MakeSubscription("sub", "top", {.dead_letters = DeadLetterPolicy{TestTopic("dead"), 5}});
  auto& reported = harness_.effects().unread_dead_letters;
  ASSERT_EQ(reported.size(), 1u) << "when the policy is set";
  EXPECT_EQ(reported[0].subscription, TestSubscription("sub"));
  EXPECT_EQ(reported[0].topic, TestTopic("dead"));
  const auto fail_for_good = [this] {
    harness_.PublishData("top", {"a"});
    for (int i = 0; i < 5; ++i) harness_.Nack("sub", harness_.Pull("sub"));
  };
  fail_for_good();
  EXPECT_EQ(reported.size(), 1u);
  EXPECT_EQ(harness_.Stats("sub").dead_lettered_unread, 1u);
  EXPECT_EQ(harness_.Stats("sub").dead_lettered, 0u);
  harness_.MakeSubscription("letters", "dead");
  fail_for_good();
  EXPECT_EQ(harness_.Stats("sub").dead_lettered_unread, 1u);
  EXPECT_EQ(harness_.Stats("sub").dead_lettered, 2u);
  ASSERT_TRUE(harness_.machine().DeleteSubscription(TestSubscription("letters")).ok());
  fail_for_good();
  EXPECT_EQ(reported.size(), 2u) << "again, since it had been well";
  harness_.Restart();
  EXPECT_EQ(reported.size(), 1u) << "at each start";
}

TEST_F(Explain, PausedEndpointIsReportedWithItsLastFailure) {
  SubscriptionConfig config;
  config.push = PushTarget{.endpoint = "http://x/"};
  harness_.MakeSubscription("sub", "top", config);
  harness_.PublishData("top", {"a"});
  ASSERT_EQ(harness_.pushes().size(), 1u);
  EXPECT_THAT(Reasons(), ElementsAre(Reason::kAllLeased));
  harness_.FinishPush(harness_.pushes()[0], false);
  const SubscriptionExplanation why = Of();
  EXPECT_THAT(ReasonsOf(why.waits), ElementsAre(Reason::kPushPaused));
  EXPECT_GT(*why.waits[0].until, harness_.now());
  ASSERT_TRUE(why.push_failure.has_value());
  EXPECT_EQ(why.push_failure->outcome.http_status, 500);
  ASSERT_EQ(harness_.effects().failed_pushes.size(), 1u);
  EXPECT_EQ(harness_.effects().failed_pushes[0].subscription, TestSubscription("sub"));
  EXPECT_EQ(harness_.effects().failed_pushes[0].endpoint, "http://x/");
}

TEST_F(Explain, ExpiredAndErasedMessagesAreReported) {
  harness_.MakeSubscription("sub", "top", {.retention = absl::Hours(1)});
  harness_.PublishData("top", {"a"});
  harness_.Skip(absl::Hours(1));
  EXPECT_THAT(Reasons(1), ElementsAre(Reason::kExpired));
  harness_.RunFor(absl::Seconds(20));
  EXPECT_THAT(Reasons(1), ElementsAre(Reason::kNotStored));
  EXPECT_THAT(Reasons(), ElementsAre(Reason::kNoBacklog));
  EXPECT_TRUE(absl::IsNotFound(
      harness_.machine().Explain(TestSubscription("sub"), 2, harness_.now()).status()));
  ASSERT_TRUE(harness_.machine().DetachSubscription(TestSubscription("sub")).ok());
  EXPECT_THAT(Reasons(), ElementsAre(Reason::kDetached));
}

class ExplainLimits : public Explain {
 protected:
  ExplainLimits() : Explain({.held_max = 1, .retention_max = absl::Hours(2)}) {}
};

TEST_F(ExplainLimits, ServerLimitsAreReported) {
  harness_.MakeSubscription("sub", "top", {.retention = absl::Hours(24)});
  harness_.PublishData("top", {"a", "b"});
  ASSERT_EQ(harness_.Pull("sub").size(), 1u);
  EXPECT_THAT(Reasons(), ElementsAre(Reason::kLeaseLimit, Reason::kAllLeased));
  EXPECT_EQ(Of().retention, absl::Hours(2));
  EXPECT_EQ(Of().resource.config.retention, absl::Hours(24));
  harness_.MakeTopic("kept", {.retention = absl::Hours(5)});
  EXPECT_EQ(harness_.machine().ExplainTopic(TestTopic("kept"))->retention, absl::Hours(2));
  EXPECT_EQ(harness_.MakeSubscription("s", "kept").topic_retention, absl::Hours(2));
}

TEST_F(Explain, PeekLeasesNothingAndContinuesAfterAPage) {
  harness_.MakeSubscription("sub", "top");
  harness_.PublishData("top", {"a", "b", "c", "d"});
  harness_.Acknowledge("sub", harness_.Pull("sub", 1));
  ASSERT_EQ(harness_.Pull("sub", 1).size(), 1u);
  const MessagePage first = Peek(0, 2);
  ASSERT_EQ(first.messages.size(), 2u);
  EXPECT_THAT(ReasonsOf(first.messages[0].waits), ElementsAre(Reason::kLeased));
  EXPECT_EQ(first.messages[1].batch->At(3).data(), "c");
  EXPECT_EQ(first.next_after, 3u);
  EXPECT_THAT(Peeked(first.next_after), ElementsAre(4));
  EXPECT_EQ(Peek(first.next_after).next_after, 0u);
  EXPECT_EQ(harness_.Stats("sub").leased, 1u);
  EXPECT_EQ(harness_.Pull("sub").size(), 2u);
}

TEST_F(Explain, TheOldestMessageStaysUnknownUntilAPeekHasReadIt) {
  harness_.MakeSubscription("sub", "top");
  harness_.PublishData("top", {"a"});
  harness_.ledger().DropFromMemory();
  ASSERT_TRUE(
      IsColdRead(harness_.machine().Peek(TestSubscription("sub"), 0, 1, harness_.now()).status()));
  EXPECT_TRUE(harness_.Stats("sub").is_oldest_unknown) << "or a second reader would not wait";
  EXPECT_THAT(Peeked(), ElementsAre(1));
  harness_.ledger().DropFromMemory();
  EXPECT_FALSE(harness_.Stats("sub").is_oldest_unknown);
}

TEST_F(Explain, PeekCountsTheMessagesAheadAcrossGaps) {
  harness_.MakeSubscription("sub", "top");
  harness_.PublishData("top", {"a", "b", "c", "d", "e"});
  harness_.Acknowledge("sub", {harness_.Pull("sub", 3).at(1)});
  const MessagePage page = Peek(1);
  ASSERT_EQ(page.messages.size(), 3u);
  EXPECT_EQ(page.messages[1].waits.at(0).other, 2u);
  EXPECT_EQ(page.messages[2].waits.at(0).other, 3u);
  EXPECT_THAT(Peeked(UINT64_MAX), IsEmpty());
}

TEST_F(Explain, TheMessageThatFailedMostIsNamedUntilItIsDone) {
  harness_.MakeSubscription("sub", "top");
  harness_.PublishData("top", {"a", "b"});
  EXPECT_FALSE(Of().failing.has_value());
  harness_.Nack("sub", harness_.Pull("sub"));
  harness_.Nack("sub", {harness_.Pull("sub").at(1)});
  harness_.Restart();
  EXPECT_EQ(Of().failing->sequence, 2u);
  EXPECT_EQ(Of().failing->failures, 2);
  const auto got = harness_.Pull("sub");
  harness_.Acknowledge("sub", {got.at(1)});
  EXPECT_EQ(Of().failing->sequence, 1u);
  harness_.Acknowledge("sub", {got.at(0)});
  EXPECT_FALSE(Of().failing.has_value());
}

TEST_F(Explain, BlockedMessagesAreCountedWhetherHeldOrFresh) {
  harness_.MakeSubscription("sub", "top", {.is_ordered = true});
  harness_.PublishData("top", {"bad", "b", "c"}, "k");
  harness_.Nack("sub", {harness_.Pull("sub", 2).at(0)});
  harness_.PublishData("top", {"other"}, "j");
  harness_.PublishData("top", {"d"}, "k");
  const FailingMessage failing = Of().failing.value();
  EXPECT_EQ(failing.sequence, 1u);
  EXPECT_EQ(failing.ordering_key, "k");
  EXPECT_EQ(failing.blocked, 3u);
}

TEST_F(Explain, AFilterThatDropsEverythingIsFoundBeforeAndAfterAPull) {
  harness_.MakeSubscription("sub", "top", {.filter = "attributes:Kind"});
  EXPECT_FALSE(Of().filter.drops_all());
  harness_.Publish("top", {{"a", "", {{"kind", ""}}}, {"b"}});
  harness_.ledger().DropFromMemory();
  EXPECT_EQ(Of().filter.dropped, 2u) << "read from disk";
  EXPECT_THAT(Of().filter.dropped_attributes, ElementsAre("kind"));
  harness_.PublishData("top", {"c"});
  EXPECT_THAT(harness_.Pull("sub"), IsEmpty());
  EXPECT_EQ(Of().filter.dropped, 3u) << "each counts once";
  EXPECT_TRUE(Of().filter.drops_all());
  harness_.Publish("top", {{"d", "", {{"Kind", ""}}}});
  EXPECT_FALSE(Of().filter.drops_all());
}

TEST_F(Explain, MessagesFromBeforeTheSubscriptionAreReported) {
  harness_.PublishData("top", {"a", "b"});
  harness_.MakeSubscription("first", "top");
  harness_.PublishData("top", {"c"});
  harness_.MakeSubscription("sub", "top");
  EXPECT_THAT(Reasons(2), ElementsAre(Reason::kBeforeSubscription));
  EXPECT_EQ(Of(2).message->waits[0].other, 1u) << "the topic had no subscription";
  EXPECT_THAT(Reasons(3), ElementsAre(Reason::kBeforeSubscription));
  EXPECT_EQ(Of(3).message->waits[0].other, 0u);
  EXPECT_EQ(harness_.machine().ExplainTopic(TestTopic("top"))->unsubscribed.count, 2u);
}

TEST_F(Explain, AMessageThatASeekBroughtBackIsNoLongerFromBeforeTheSubscription) {
  harness_.MakeTopic("kept", {.retention = absl::Hours(1)});
  harness_.PublishData("kept", {"a"});
  harness_.MakeSubscription("sub", "kept");
  ASSERT_TRUE(harness_.SeekToTime("sub", absl::UnixEpoch()).ok());
  harness_.Acknowledge("sub", harness_.Pull("sub"));
  EXPECT_THAT(Reasons(1), ElementsAre(Reason::kDone));
}

TEST_F(Explain, ALostMessageIsNotReadAgain) {
  harness_.MakeSubscription("sub", "top");
  harness_.PublishData("top", {"a"});
  harness_.ledger().DropFromMemory();
  harness_.machine().MessagesLost(Of().resource.topic_incarnation, {1, 1}, harness_.now());
  EXPECT_THAT(Reasons(1), ElementsAre(Reason::kNotStored));
  EXPECT_EQ(harness_.loads(), 0);
}

TEST(RecentItems, TheOldestAreEvictedOfOneResourceAndOfAll) {
  constexpr std::size_t kEntry = sizeof(RecentItems<int>::Entry);
  RecentItems<int> recent({.count_each = 2, .bytes_total = 3 * kEntry});
  for (const int item : {1, 2, 3}) recent.Add(7, item, 0);
  EXPECT_EQ(recent.Find(7)->front().item, 2);
  for (const int item : {4, 5}) recent.Add(8, item, 0);
  EXPECT_EQ(recent.Find(7)->front().item, 3);
  recent.Erase(8);
  EXPECT_EQ(recent.Find(8), nullptr);
  recent.Add(9, 6, 3 * kEntry);
  EXPECT_EQ(recent.Find(7), nullptr);
  EXPECT_EQ(recent.Find(9), nullptr) << "larger than the limit";
}

class Tail : public Explain {
 protected:
  Tail() : Explain({.tail_bytes_per_topic_max = 2500}) {}

  TailPage Read(std::optional<MessageSequence> after, std::size_t max = 100) {
    return Ask([&] {
             return harness_.machine().Tail(TestTopic("top"), after, max, harness_.now());
           })
        .value();
  }
  static std::string DataIn(const TailPage& page) {
    std::string data;
    for (const BatchedMessage& each : page.messages) data += each.view().data();
    return data;
  }
};

TEST_F(Tail, StartsAtTheLatestStoredMessagesAndConsumesNothing) {
  harness_.MakeSubscription("sub", "top");
  harness_.PublishData("top", {"a", "b", "c"});
  harness_.ledger().DropFromMemory();
  EXPECT_EQ(DataIn(Read(std::nullopt, 2)), "bc");
  EXPECT_EQ(Read(0, 2).next_after, 2u);
  EXPECT_EQ(DataIn(Read(77, 1)), "c") << "a position in an earlier topic of this name";
  EXPECT_EQ(harness_.Pull("sub").size(), 3u);
}

TEST_F(Tail, HasMessagesThatWereAcknowledgedOrNeverStored) {
  EXPECT_EQ(Read(std::nullopt).next_after, 0u);
  harness_.PublishData("top", {"a"});
  const Incarnation topic = harness_.MakeSubscription("sub", "top").topic_incarnation;
  harness_.PublishData("top", {"b"});
  harness_.Acknowledge("sub", harness_.Pull("sub"));
  harness_.RunFor(absl::Seconds(20));
  ASSERT_EQ(harness_.ledger().StoredCount(topic), 0u);
  EXPECT_EQ(DataIn(Read(0)), "ab");
}

TEST_F(Tail, SkipsWhatExceedsItsLimitAndEndsWhenNobodyPolls) {
  Read(std::nullopt);
  for (const char c : {'a', 'b', 'c'}) harness_.PublishData("top", {std::string(1000, c)});
  const TailPage page = Read(0);
  EXPECT_EQ(page.skipped, 1u);
  EXPECT_EQ(page.messages.size(), 2u);
  harness_.RunFor(absl::Minutes(2));
  harness_.PublishData("top", {"d"});
  EXPECT_EQ(Read(0).skipped, 4u);
  EXPECT_EQ(Read(0).next_after, 4u);
}

TEST_F(Explain, StatisticsAreReadInParts) {
  for (const char* id : {"c", "a", "b"}) harness_.MakeSubscription(id, "top");
  EXPECT_EQ(harness_.machine().Stats().size(), 3u);
  const auto part = harness_.machine().Stats(TestSubscription("a"), 1);
  ASSERT_EQ(part.size(), 1u);
  EXPECT_EQ(part[0].name, TestSubscription("b"));
  EXPECT_EQ(part[0].topic, TestTopic("top"));
  EXPECT_EQ(harness_.machine().Stats(TestSubscription("c"), 1).size(), 0u);
}

TEST_F(Explain, PeekLoadsMessagesFromDisk) {
  harness_.MakeSubscription("sub", "top");
  harness_.PublishData("top", {"a", "b", "c"});
  harness_.ledger().SetBatchesPerLoad(1);
  harness_.ledger().DropFromMemory();
  std::vector<MessageSequence> all;
  for (MessageSequence after = 0;;) {
    const MessagePage page = Peek(after);
    for (const MessageExplanation& each : page.messages) all.push_back(each.sequence);
    after = page.next_after;
    if (after == 0) break;
  }
  EXPECT_THAT(all, ElementsAre(1, 2, 3));
}

}  // namespace
}  // namespace sluice::core::explain_test

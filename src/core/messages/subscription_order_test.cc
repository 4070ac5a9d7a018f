// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <random>
#include <string>
#include <vector>

#include "core/messages/testing/subscription_machine_test_base.h"

// Ordering keys of one subscription: owners, early acknowledgements, withdrawn messages, and the
// window after a failure.

namespace sluice::core {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using testing::kLease;
using ::testing::SizeIs;

class SubscriptionOrder : public testing::SubscriptionMachineTest {};

TEST_F(SubscriptionOrder, APullGetsItsOwnKeysAndFreeKeysInTheOrderOfTheirMessages) {
  Open({.is_ordered = true});
  for (const char* key : {"own", "free", "other"}) harness().Publish(key);
  ASSERT_THAT(Sequences(Pull(1, 1)), ElementsAre(1));
  const auto others = Pull(2);
  for (const char* key : {"other", "free", "own"}) harness().Publish(key);
  ASSERT_THAT(Pull(3), IsEmpty());
  EXPECT_EQ(machine().GetReadiness().next_ready, absl::InfinitePast());
  Ack(others.at(0));
  EXPECT_THAT(Sequences(Pull(1)), ElementsAre(5, 6));
  EXPECT_THAT(Sequences(Pull(2)), ElementsAre(4));
}

TEST_F(SubscriptionOrder, APullAtItsLimitOfKeysStillGetsAFreeKeyThatItHadBefore) {
  Open({.is_ordered = true});
  for (const char* key : {"a", "b"}) harness().Publish(key);
  const std::vector firsts{Pull(1, 1).at(0), Pull(2, 1).at(0)};
  for (const char* key : {"a", "b"}) harness().Publish(key);
  ASSERT_THAT(Pull(3), IsEmpty());
  for (const Delivery& each : firsts) Ack(each);
  const PullTerms terms{.messages_max = 10, .lease = kLease, .receiver = 2, .keys_max = 0};
  EXPECT_THAT(Sequences(machine().Pull(terms, now_)), ElementsAre(4));
}

TEST_F(SubscriptionOrder, PausesExtendEarlierLeasesAndWithheldKeysButNotLaterLeases) {
  Open({.is_ordered = true});
  const Duration grace = absl::Seconds(1);
  const auto pause = [&](Duration length) {
    now_ += length;
    machine().ExtendLeases(length, grace, now_);
  };
  harness().open_streams() = {1};
  for (const char* key : {"failed", "failed", "slow"}) harness().Publish(key);
  Nack(Pull().at(0));
  pause(absl::Minutes(1));
  EXPECT_EQ(machine().Locate(3).until, now_ + kLease);
  RunFor(kLease - grace / 2);
  pause(absl::Minutes(2));
  EXPECT_EQ(machine().NextDeadline(now_), now_ + grace);
  RunFor(grace - absl::Microseconds(1));
  EXPECT_THAT(Pull(2), IsEmpty());
  RunFor(absl::Microseconds(1));
  EXPECT_THAT(Sequences(Pull(2)), ::testing::IsSupersetOf({1u, 3u}));
  EXPECT_EQ(machine().NextDeadline(now_), now_ + kLease);
}

TEST_F(SubscriptionOrder, RestoredMessagesAreDeliveredAtTheHeldLimit) {
  Open({.is_ordered = true, .held_max = 2});
  for (int i = 0; i < 3; ++i) harness().Publish("key");
  const auto held = Pull();
  ASSERT_THAT(Sequences(held), ElementsAre(1, 2));
  EXPECT_TRUE(Nack(held[1]) && Nack(held[0]));
  harness().Restart();
  EXPECT_THAT(Sequences(Pull()), ElementsAre(1, 2));
}

TEST_F(SubscriptionOrder, FilteredMessageDoesNotBlockRestoredOnes) {
  Open({.is_ordered = true, .held_max = 2});
  harness().Publish("key", false);
  harness().Publish("key");
  harness().Publish("key");
  const auto held = Pull();
  ASSERT_THAT(Sequences(held), ElementsAre(2, 3));
  EXPECT_TRUE(Nack(held[1]) && Nack(held[0]));
  harness().Restart();
  EXPECT_THAT(Sequences(Pull()), ElementsAre(2, 3));
}

TEST_F(SubscriptionOrder, LateAcknowledgementsOfAKeyMustBeInOrder) {
  Open({.is_ordered = true});
  for (int i = 0; i < 4; ++i) harness().Publish("key");
  const auto held = Pull();
  RunFor(kLease);
  EXPECT_EQ(Ack(held[1]), AckOutcome::kStale) << "it follows the first, which may come again";
  EXPECT_THAT(machine().Acknowledge(std::array{held[1].token, held[0].token}, now_),
              Each(AckOutcome::kDone));
  const auto again = Pull(1, 1);
  ASSERT_THAT(Sequences(again), ElementsAre(3));
  EXPECT_EQ(Ack(again[0]), AckOutcome::kDone);
  EXPECT_EQ(Ack(held[3]), AckOutcome::kStale) << "it follows one that came again";
  EXPECT_THAT(Sequences(Pull()), ElementsAre(4));
}

TEST_F(SubscriptionOrder, KeyStaysWithOneReceiverUntilAcknowledged) {
  Open({.is_ordered = true});
  for (const char* key : {"a", "a", "b", "a"}) harness().Publish(key);
  const auto first = Pull(1, 1);
  ASSERT_THAT(Sequences(first), ElementsAre(1));
  const auto other = Pull(2);
  EXPECT_THAT(Sequences(other), ElementsAre(3));
  EXPECT_THAT(Sequences(Pull(1, 1)), ElementsAre(2));  // the same receiver gets more of it
  EXPECT_EQ(Ack(first[0]), AckOutcome::kDone);
  EXPECT_THAT(Pull(2), IsEmpty());  // 2 is still leased
  EXPECT_THAT(Sequences(Pull(1)), ElementsAre(4));
}

// The client may still process the later messages; another receiver would process the key
// concurrently.
TEST_F(SubscriptionOrder, FailedKeyStaysWithItsStreamWhileWithdrawnLeasesRun) {
  constexpr ReceiverId kStream = 7;
  constexpr ReceiverId kOther = 8;
  Open({.is_ordered = true});
  for (int i = 0; i < 3; ++i) harness().Publish("key");
  harness().open_streams() = {kStream, kOther};
  const auto take = [&](ReceiverId stream) {
    return Sequences(machine().Pull({10, kLease, stream}, now_));
  };
  const auto held = machine().Pull({10, kLease, kStream}, now_);
  ASSERT_THAT(held, SizeIs(3));
  EXPECT_TRUE(Nack(held[0]));
  EXPECT_THAT(take(kOther), IsEmpty());
  EXPECT_THAT(take(kStream), ElementsAre(1, 2, 3));

  const auto again = machine().Pull({10, kLease, kStream}, now_);
  ASSERT_THAT(again, IsEmpty());
  RunFor(kLease);  // all of them expire, one after the other
  EXPECT_THAT(take(kOther), ElementsAre(1, 2, 3)) << "nothing is with the first any more";
}

TEST_F(SubscriptionOrder, FailedKeyMovesWhenItsStreamClosesOrWithdrawnLeasesEnd) {
  constexpr ReceiverId kStream = 7;
  constexpr ReceiverId kOther = 8;
  Open({.is_ordered = true});
  for (int i = 0; i < 2; ++i) harness().Publish("key");
  for (const bool is_closed : {true, false}) {
    harness().open_streams() = {kStream, kOther};
    const auto held = machine().Pull({10, kLease, kStream}, now_);
    ASSERT_THAT(held, SizeIs(2));
    EXPECT_TRUE(Nack(held[0]));
    EXPECT_THAT(machine().Pull({10, kLease, kOther}, now_), IsEmpty());
    if (is_closed) {
      harness().open_streams() = {kOther};
    } else {
      EXPECT_EQ(machine().NextDeadline(now_), now_ + kLease);
      now_ += kLease;
      machine().Advance(now_);
    }
    const auto taken = machine().Pull({10, kLease, kOther}, now_);
    EXPECT_THAT(Sequences(taken), ElementsAre(1, 2));
    for (const Delivery& each : {taken[1], taken[0]}) EXPECT_TRUE(Nack(each));
    now_ += kLease;
    machine().Advance(now_);
  }
}

TEST_F(SubscriptionOrder, ExpiryRedeliversLaterMessagesOfTheKey) {
  Open({.is_ordered = true});
  for (int i = 0; i < 3; ++i) harness().Publish("k");
  const auto first = Pull();
  EXPECT_EQ(Ack(first[1]), AckOutcome::kDone);
  EXPECT_FALSE(harness().IsRecordedDone(2));
  EXPECT_TRUE(Nack(first[0]));
  const auto again = Pull(2);
  EXPECT_THAT(Sequences(again), ElementsAre(1, 2, 3));
  EXPECT_EQ(again[0].attempt, 2);
  EXPECT_EQ(again[1].attempt, 1);  // did not fail itself
  EXPECT_EQ(Ack(first[2]), AckOutcome::kStale);
  EXPECT_EQ(Ack(again[2]), AckOutcome::kDone);
  EXPECT_EQ(Ack(again[1]), AckOutcome::kDone);
  EXPECT_FALSE(harness().IsRecordedDone(3));
  EXPECT_EQ(Ack(again[0]), AckOutcome::kDone);
  EXPECT_TRUE(harness().IsRecordedDone(3));
}

TEST_F(SubscriptionOrder, EarlyAcknowledgementSurvivesARestart) {
  Open({.is_ordered = true});
  for (int i = 0; i < 4; ++i) harness().Publish("k");
  const auto out = Pull();
  EXPECT_EQ(harness().progress_count(), 0u);  // leases are not recorded
  EXPECT_EQ(Ack(out[2]), AckOutcome::kDone);
  EXPECT_EQ(Ack(out[1]), AckOutcome::kDone);
  EXPECT_EQ(harness().progress_count(), 3u);
  EXPECT_TRUE(machine().ModifyDeadline(out[0].token, absl::Seconds(60), now_));
  harness().Restart();
  RunFor(absl::Seconds(59));
  EXPECT_THAT(Pull(2), IsEmpty());  // 1 is still leased, and 4 must wait for it
  EXPECT_EQ(Ack(out[0]), AckOutcome::kDone);
  EXPECT_TRUE(harness().IsRecordedDone(3));
  EXPECT_THAT(Sequences(Pull(2)), ElementsAre(4));
}

TEST_F(SubscriptionOrder, EarlyAcknowledgementEndsWhenAnEarlierMessageFails) {
  Open({.is_ordered = true});
  for (int i = 0; i < 2; ++i) harness().Publish("k");
  const auto out = Pull();
  EXPECT_EQ(Ack(out[1]), AckOutcome::kDone);
  harness().Restart();
  RunFor(kLease);
  harness().Restart();  // an old record must not restore the withdrawn acknowledgement
  const auto again = Pull();
  EXPECT_THAT(Sequences(again), ElementsAre(1, 2));
  EXPECT_EQ(again[0].attempt, 2);
  EXPECT_EQ(again[1].attempt, 1);
}

TEST_F(SubscriptionOrder, ExactlyOnceRefusesAcknowledgementsOutOfOrder) {
  Open({.is_ordered = true, .is_exactly_once = true});
  harness().Publish("k");
  harness().Publish("k");
  const auto both = Pull();
  EXPECT_EQ(Ack(both[1]), AckOutcome::kUnordered);
  const auto together = machine().Acknowledge(std::vector{both[1].token, both[0].token}, now_);
  EXPECT_THAT(together, ElementsAre(AckOutcome::kDone, AckOutcome::kDone));
  EXPECT_TRUE(harness().IsRecordedDone(2));
}

TEST_F(SubscriptionOrder, WithdrawalSurvivesARestartAfterExactlyOnceIsDisabled) {
  Open({.is_ordered = true, .is_exactly_once = true});
  for (int i = 0; i < 3; ++i) harness().Publish("key");
  const auto leased = Pull();
  ASSERT_THAT(Sequences(leased), ElementsAre(1, 2, 3));
  harness().SetConfig({.is_ordered = true});
  EXPECT_TRUE(Nack(leased[0]));
  harness().Restart();
  EXPECT_EQ(Ack(leased[2]), AckOutcome::kStale);
  EXPECT_THAT(Sequences(Pull()), ElementsAre(1, 2, 3));
}

TEST_F(SubscriptionOrder, BlockedMessageIsNotAdmitted) {
  Open({.is_ordered = true});
  for (const char* key : {"key", "key", "other"}) harness().Publish(key);
  ASSERT_THAT(Sequences(Pull(1, 1)), ElementsAre(1));
  harness().SetRefused(2);  // the pull would end if it tried to admit 2
  EXPECT_THAT(Sequences(Pull(2)), ElementsAre(3));
}

TEST_F(SubscriptionOrder, FailingKeyLeavesHalfOfAPullToOthers) {
  Open({.is_ordered = true});
  for (int i = 0; i < 4; ++i) harness().Publish("bad");
  const auto first = Pull(1, 4);
  ASSERT_THAT(Sequences(first), ElementsAre(1, 2, 3, 4));
  for (const char* key : {"bad", "good"}) harness().Publish(key);
  EXPECT_TRUE(Nack(first[0]));
  EXPECT_THAT(Sequences(Pull(1, 4)), ElementsAre(1, 2, 6, 3));
  EXPECT_THAT(Sequences(Pull(1)), ElementsAre(4, 5));
}

TEST_F(SubscriptionOrder, FailureDoesNotReadTheBacklogOfItsKey) {
  Open({.is_ordered = true});
  for (int i = 0; i < 1000; ++i) harness().Publish("key");
  const auto first = Pull(1, 10);
  EXPECT_TRUE(Nack(first[0]));
  EXPECT_THAT(Pull(1, 10), SizeIs(10));
  EXPECT_LE(machine().held_count(), 20u);
}

TEST_F(SubscriptionOrder, FailedKeyContinuesWithASmallWindow) {
  Open({.is_ordered = true});
  for (int i = 0; i < 200; ++i) harness().Publish("key");
  const auto all = Pull(1, 200);
  ASSERT_THAT(all, SizeIs(200));
  EXPECT_TRUE(Nack(all[0]));
  MessageSequence next = 1;
  for (const std::size_t count : {10, 11, 12, 14, 15}) {
    const auto some = Pull(1, 200);
    ASSERT_THAT(some, SizeIs(count));
    for (const Delivery& each : some) {
      EXPECT_EQ(each.token.sequence, next++);
      EXPECT_EQ(Ack(each), AckOutcome::kDone);
    }
  }
  EXPECT_TRUE(Nack(Pull(1, 200)[0]));
  EXPECT_THAT(Pull(1, 200), SizeIs(8));
}

// The client processes each key in order, and discards withdrawn messages.
TEST_F(SubscriptionOrder, FewNacksCauseFewRedeliveries) {
  constexpr int kMessages = 3000;
  for (const std::size_t credit : {20, 1000}) {
    Open({.is_ordered = true});
    for (int i = 0; i < kMessages; ++i) harness().Publish("k" + std::to_string(i % 5));
    std::minstd_rand random(1);
    while (!machine().done().Contains(kMessages) || machine().held_count() > 0) {
      for (const Delivery& each : Pull(1, credit - machine().leased_count())) {
        random() % 100 < 3 ? static_cast<void>(Nack(each)) : static_cast<void>(Ack(each));
      }
      now_ += absl::Milliseconds(1);
      ASSERT_LT(machine().stats().delivered, 2 * kMessages) << credit;
    }
    EXPECT_LT(machine().stats().delivered, kMessages * 3 / 2) << credit;
  }
}

TEST_F(SubscriptionOrder, SearchBehindAFailingKeyIsRateLimited) {
  Open({.is_ordered = true});
  for (int i = 0; i < 5000; ++i) harness().Publish("bad");
  const MessageSequence good = harness().Publish("good");
  EXPECT_TRUE(Nack(Pull(1, 100)[0]));
  EXPECT_THAT(Pull(1, 100), SizeIs(10));
  EXPECT_LE(machine().held_count(), 1200u);
  const Time began = now_;
  std::vector<MessageSequence> found;
  while (found.empty() && now_ < began + absl::Seconds(2)) {
    ASSERT_LE(machine().NextDeadline(now_), now_ + absl::Milliseconds(100))
        << "the search must continue";
    RunFor(machine().NextDeadline(now_) - now_);
    found = Sequences(Pull(1, 90));
  }
  EXPECT_THAT(found, ElementsAre(good));
}

TEST_F(SubscriptionOrder, PullIsLimitedInNewKeys) {
  Open({.is_ordered = true});
  for (const char* key : {"a", "a", "b", "a", "c"}) harness().Publish(key);
  const auto pull = [this](ReceiverId receiver, std::size_t keys_max) {
    return Sequences(machine().Pull({10, kLease, receiver, 0, keys_max}, now_));
  };
  EXPECT_THAT(pull(1, 1), ElementsAre(1, 2));
  EXPECT_THAT(pull(2, 1), ElementsAre(3));
  EXPECT_THAT(pull(1, 0), ElementsAre(4)) << "more of a key that it has";
  EXPECT_THAT(pull(3, 5), ElementsAre(5));
}

TEST_F(SubscriptionOrder, RestoredFailureWaitsForEarlierMessagesOfItsKey) {
  Open({.is_ordered = true});
  harness().Publish("k");
  harness().Publish("k");
  EXPECT_TRUE(Nack(Pull()[1]));
  harness().Restart();  // the lease of 1 is gone, 2 is recorded as failed
  const auto again = Pull(1, 1);
  EXPECT_THAT(Sequences(again), ElementsAre(1));
  EXPECT_THAT(Sequences(Pull(1, 1)), ElementsAre(2));
}

// Stream 1 has ended with messages 1 and 2 of a key outstanding, and message 3 is fresh. Later
// streams belong to the same client. The parameter enables exactly-once delivery.
class SubscriptionReconnect : public testing::SubscriptionMachineTest,
                              public ::testing::WithParamInterface<bool> {
 protected:
  void SetUp() override {
    Open({.is_ordered = true, .is_exactly_once = GetParam()});
    for (int i = 0; i < 2; ++i) harness().Publish("key");
    sent_ = PullOn(1);
    ASSERT_THAT(Sequences(sent_), ElementsAre(1, 2));
    harness().Publish("key");
  }
  std::vector<Delivery> PullOn(ReceiverId stream) {
    return machine().Pull({100, kLease, stream, /*owner=*/1}, now_);
  }
  bool Extend(const Delivery& delivery) {
    return machine().ModifyDeadline(delivery.token, kLease, now_);
  }

  std::vector<Delivery> sent_;
};
INSTANTIATE_TEST_SUITE_P(ExactlyOnce, SubscriptionReconnect, ::testing::Bool());

TEST_P(SubscriptionReconnect, LostMessageBlocksOnlyItsKeyUntilItIsRedelivered) {
  EXPECT_TRUE(Extend(sent_[0]));
  harness().Publish("other");
  harness().Publish();
  const auto others = PullOn(2);
  EXPECT_THAT(Sequences(others), ElementsAre(4, 5));
  for (const Delivery& each : others) EXPECT_EQ(Ack(each), AckOutcome::kDone);
  EXPECT_EQ(Ack(sent_[0]), AckOutcome::kDone);
  EXPECT_THAT(PullOn(2), IsEmpty());
  RunFor(kLease);
  EXPECT_THAT(Sequences(PullOn(2)), ElementsAre(2, 3));
}

TEST_P(SubscriptionReconnect, KeyContinuesWithoutDuplicatesAfterAnExtension) {
  EXPECT_THAT(PullOn(2), IsEmpty());
  EXPECT_TRUE(Extend(sent_[1]));
  EXPECT_THAT(Sequences(PullOn(2)), ElementsAre(3));
  harness().Publish("key");
  EXPECT_THAT(Sequences(PullOn(2)), ElementsAre(4)) << "it follows 3 on the same stream";
  for (const Delivery& each : sent_) EXPECT_EQ(Ack(each), AckOutcome::kDone);
}

TEST_P(SubscriptionReconnect, KeyContinuesAfterAnEarlyAcknowledgement) {
  EXPECT_EQ(Ack(sent_[1]), GetParam() ? AckOutcome::kUnordered : AckOutcome::kDone);
  EXPECT_THAT(Sequences(PullOn(2)), ElementsAre(3));
}

TEST_P(SubscriptionReconnect, EachNewStreamWaitsForWhatTheLastOneSent) {
  EXPECT_TRUE(Extend(sent_[1]));
  ASSERT_THAT(Sequences(PullOn(2)), ElementsAre(3));
  harness().Publish("key");
  EXPECT_THAT(PullOn(3), IsEmpty());
}

TEST_P(SubscriptionReconnect, EarlierLeaseProvesNothingAboutARedelivery) {
  EXPECT_TRUE(Extend(sent_[1]));
  EXPECT_TRUE(Nack(sent_[0]));
  ASSERT_THAT(Sequences(machine().Pull({2, kLease, 2, /*owner=*/1}, now_)), ElementsAre(1, 2));
  EXPECT_FALSE(Extend(sent_[1]));
  EXPECT_THAT(PullOn(3), IsEmpty());
}

TEST_P(SubscriptionReconnect, ReturnedMessageWaitsForALostOne) {
  EXPECT_TRUE(machine().Return(sent_[1].token, now_));
  EXPECT_THAT(PullOn(2), IsEmpty());
  RunFor(kLease);
  EXPECT_THAT(Sequences(PullOn(2)), ElementsAre(1, 2, 3));
}

TEST_P(SubscriptionReconnect, LostMessagesComeFirstAfterARestart) {
  harness().Restart();
  if (GetParam()) {  // the leases survive
    EXPECT_THAT(PullOn(1), IsEmpty());
    RunFor(kLease);
  }
  EXPECT_THAT(Sequences(PullOn(1)), ElementsAre(1, 2, 3));
}

TEST_F(SubscriptionOrder, OneAtATimeAKeyContinuesWhenItsMessageIsDone) {
  Open({.is_ordered = true, .is_exactly_once = true, .is_one_at_a_time = true});
  for (const char* key : {"a", "a", "b", "b", "", ""}) harness().Publish(key);
  const auto first = Pull();
  ASSERT_THAT(Sequences(first), ElementsAre(1, 3, 5, 6));
  EXPECT_TRUE(Nack(first[0]));
  EXPECT_EQ(Ack(first[1]), AckOutcome::kDone);
  const auto second = Pull();
  ASSERT_THAT(Sequences(second), ::testing::UnorderedElementsAre(1, 4));
  harness().Restart();
  EXPECT_THAT(Pull(), IsEmpty());
  for (const Delivery& each : second) EXPECT_EQ(Ack(each), AckOutcome::kDone);
  EXPECT_THAT(Sequences(Pull()), ElementsAre(2));
}

TEST_F(SubscriptionOrder, OneAtATimeLetsEarlierLeasesContinue) {
  Open({.is_ordered = true});
  for (int i = 0; i < 5; ++i) harness().Publish("key");
  const auto held = Pull(1, 2);
  harness().SetConfig({.is_ordered = true, .is_one_at_a_time = true});
  EXPECT_EQ(Ack(held[0]), AckOutcome::kDone);
  EXPECT_THAT(Pull(), IsEmpty());
  EXPECT_EQ(Ack(held[1]), AckOutcome::kDone);
  EXPECT_THAT(Sequences(Pull()), ElementsAre(3));
  harness().SetConfig({.is_ordered = true});
  EXPECT_THAT(Sequences(Pull()), ElementsAre(4, 5));
}

TEST_F(SubscriptionOrder, OneAtATimeAPullHasNoBusyKeysToWalkPast) {
  Open({.is_ordered = true, .is_one_at_a_time = true});
  for (int i = 0; i < 300; ++i) harness().Publish(std::to_string(i % 100));
  ASSERT_THAT(Pull(1, 1000), SizeIs(100));
  EXPECT_EQ(machine().GetReadiness().next_ready, absl::InfiniteFuture());
  EXPECT_TRUE(machine().GetReadiness().has_taken_keys);
}

}  // namespace
}  // namespace sluice::core

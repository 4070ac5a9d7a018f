// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "base/dead_letter_attributes.h"
#include "core/messages/machine.h"
#include "core/messages/testing/message_machine_harness.h"

// Ordering keys over several receivers, exactly-once delivery, and dead letters. The rules of one
// subscription are tested in subscription_machine_test.cc.

namespace sluice::core::machine_delivery_test {
namespace {

using testing::DataOf;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using testing::kLease;
using testing::MessageMachineHarness;
using ::testing::Pair;
using ::testing::SizeIs;
using testing::TestSubscription;
using testing::TestTopic;
using ::testing::UnorderedElementsAre;

// --- Order ---

TEST(Order, KeepsAKeyWithOneReceiverUntilItIsAcknowledged) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top", {.is_ordered = true});
  harness.MakeSubscription("free", "top");
  const ReceiverId one = harness.OpenStream("sub", {.lease = kLease, .outstanding_max = 2})->stream;
  harness.PublishData("top", {"a1", "a2", "a3", "a4"}, "a");
  const auto first = harness.Take(one);
  EXPECT_THAT(DataOf(first), ElementsAre("a1", "a2"));
  const ReceiverId two = harness.OpenStream("sub", {.lease = kLease})->stream;
  EXPECT_THAT(harness.Take(two), IsEmpty());
  harness.PublishData("top", {"b1"}, "b");
  EXPECT_THAT(DataOf(harness.Take(two)), ElementsAre("b1"));
  EXPECT_THAT(harness.Acknowledge("sub", {first[1]}), ElementsAre(AckOutcome::kDone));
  harness.Acknowledge("sub", {first[0]});
  std::vector<std::string> rest = DataOf(harness.Take(one));
  const std::vector<std::string> others = DataOf(harness.Take(two));
  EXPECT_TRUE(rest.empty() || others.empty()) << "not with both at once";
  rest.insert(rest.end(), others.begin(), others.end());
  EXPECT_THAT(rest, ElementsAre("a3", "a4"));
  EXPECT_THAT(harness.Pull("free", 2), SizeIs(2));
}

TEST(Order, KeepsAKeyWithOneStreamOfAClientUntilItReconnects) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top", {.is_ordered = true});
  const ReceiverId one =
      harness.OpenStream("sub", {.lease = kLease, .outstanding_max = 1, .client_id = "c"})->stream;
  harness.PublishData("top", {"a1", "a2", "a3"}, "a");
  const auto held = harness.Take(one);
  EXPECT_THAT(DataOf(held), ElementsAre("a1"));
  const ReceiverId stranger =
      harness.OpenStream("sub", {.lease = kLease, .client_id = "d"})->stream;
  const ReceiverId two = harness.OpenStream("sub", {.lease = kLease, .client_id = "c"})->stream;
  // The client reconnects while a lease of its first stream is open.
  harness.machine().CloseStream(one);
  const ReceiverId back = harness.OpenStream("sub", {.lease = kLease, .client_id = "c"})->stream;
  EXPECT_THAT(harness.Take(back), IsEmpty()) << "a1 may have been lost";
  harness.Modify("sub", held, kLease);
  EXPECT_THAT(DataOf(harness.Take(back)), ElementsAre("a2", "a3"));
  EXPECT_THAT(harness.Take(two), IsEmpty());
  EXPECT_THAT(harness.Take(stranger), IsEmpty());
}

TEST(Order, RedeliversALostMessageFirstWheneverTheServerNoticesTheBreak) {
  for (const bool is_noticed_first : {true, false}) {
    SCOPED_TRACE(is_noticed_first);
    MessageMachineHarness harness;
    harness.MakeTopic("top");
    harness.MakeSubscription("sub", "top", {.is_ordered = true});
    const StreamRequest request{.lease = kLease, .client_id = "c"};
    const ReceiverId broken = harness.OpenStream("sub", request)->stream;
    harness.PublishData("top", {"a1"}, "a");
    ASSERT_THAT(harness.Take(broken), SizeIs(1));
    if (is_noticed_first) harness.machine().CloseStream(broken);
    const ReceiverId back = harness.OpenStream("sub", request)->stream;
    harness.PublishData("top", {"a2"}, "a");
    if (!is_noticed_first) harness.machine().CloseStream(broken);
    harness.PublishData("top", {"a3"}, "a");
    EXPECT_THAT(harness.Take(back), IsEmpty());
    harness.RunFor(kLease);
    EXPECT_THAT(DataOf(harness.Take(back)), ElementsAre("a1", "a2", "a3"));
  }
}

TEST(Order, RedeliversTheLostResponseOfAPullFirst) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top", {.is_ordered = true});
  harness.PublishData("top", {"a1", "a2"}, "a");
  ASSERT_THAT(harness.Pull("sub", 1), SizeIs(1));
  EXPECT_THAT(harness.Pull("sub"), IsEmpty());
  harness.RunFor(kLease);
  EXPECT_THAT(DataOf(harness.Pull("sub")), ElementsAre("a1", "a2"));
}

TEST(Order, RefusesAnEarlyAcknowledgementWithExactlyOnce) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top", {.is_ordered = true, .is_exactly_once = true});
  harness.PublishData("top", {"a1", "a2"}, "a");
  const auto held = harness.Pull("sub");
  ASSERT_THAT(held, SizeIs(2));
  EXPECT_THAT(harness.Acknowledge("sub", {held[1]}), ElementsAre(AckOutcome::kUnordered));
  EXPECT_THAT(harness.Acknowledge("sub", {held[1], held[0]}), Each(AckOutcome::kDone));
  EXPECT_EQ(harness.Stats("sub").backlog, 0u);
}

TEST(Order, ContinuesAfterTheFirstMessageIsDeadLettered) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeTopic("dead");
  harness.MakeSubscription("letters", "dead");
  harness.MakeSubscription(
      "sub", "top", {.is_ordered = true, .dead_letters = DeadLetterPolicy{TestTopic("dead"), 5}});
  harness.PublishData("top", {"a1", "a2", "a3"}, "a");
  for (int attempt = 1; attempt <= 5; ++attempt) {
    const auto head = harness.Pull("sub", 1);
    ASSERT_EQ(DataOf(head), std::vector<std::string>{"a1"}) << attempt;
    harness.Nack("sub", head);
  }
  EXPECT_THAT(DataOf(harness.Pull("sub")), ElementsAre("a2", "a3"));
  EXPECT_THAT(DataOf(harness.Pull("letters")), ElementsAre("a1"));
}

// --- Exactly-once ---

TEST(ExactlyOnce, KeepsLeasesAcrossARestart) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top", {.is_exactly_once = true});
  harness.PublishData("top", {"a", "b"});
  const auto held = harness.Pull("sub");
  ASSERT_THAT(held, SizeIs(2));
  EXPECT_THAT(harness.Acknowledge("sub", {held[0]}), ElementsAre(AckOutcome::kDone));
  harness.Restart();
  EXPECT_THAT(harness.Pull("sub"), IsEmpty());
  EXPECT_THAT(harness.Acknowledge("sub", held), ElementsAre(AckOutcome::kStale, AckOutcome::kDone));
  harness.RunFor(kLease);
  EXPECT_THAT(harness.Pull("sub"), IsEmpty());
}

TEST(AtLeastOnce, EndsLeasesAtARestart) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  harness.PublishData("top", {"a"});
  const auto held = harness.Pull("sub");
  ASSERT_THAT(held, SizeIs(1));
  harness.Restart();
  const auto again = harness.Pull("sub");
  ASSERT_THAT(again, SizeIs(1));
  EXPECT_THAT(harness.Acknowledge("sub", held), ElementsAre(AckOutcome::kStale));
  EXPECT_THAT(harness.Acknowledge("sub", again), ElementsAre(AckOutcome::kDone));
}

// --- Dead letters ---

class DeadLetterTopic : public ::testing::Test {
 protected:
  static constexpr const char* kCause = "CloudPubSubDeadLetterSourceDeliveryErrorMessage";

  DeadLetterTopic() {
    harness_.MakeTopic("top");
    harness_.MakeTopic("dead");
    harness_.MakeSubscription("letters", "dead");
  }
  void Subscribe(SubscriptionConfig config = {}) {
    config.dead_letters = DeadLetterPolicy{TestTopic("dead"), 5};
    harness_.MakeSubscription("sub", "top", std::move(config));
  }
  /// Pulls and nacks this many times. Returns the attempts that the deliveries reported.
  std::vector<std::int32_t> NackTimes(std::string_view subscription, int times) {
    std::vector<std::int32_t> attempts;
    for (int i = 0; i < times; ++i) {
      const auto messages = harness_.Pull(subscription);
      for (const DeliveredMessage& each : messages) attempts.push_back(each.attempt);
      harness_.Nack(subscription, messages);
    }
    return attempts;
  }
  static std::vector<std::pair<std::string, std::string>> AttributesOf(const MessageView& view) {
    std::vector<std::pair<std::string, std::string>> all;
    view.ForEachAttribute([&](std::string_view key, std::string_view value) {
      all.emplace_back(std::string(key), std::string(value));
    });
    return all;
  }

  MessageMachineHarness harness_;
};

TEST_F(DeadLetterTopic, AreForwardedByTheLastAllowedFailure) {
  Subscribe();
  harness_.Publish("top", {{"a", "key", {{"own", "kept"}}}});
  harness_.Skip(absl::Milliseconds(1500));
  EXPECT_THAT(NackTimes("sub", 5), ElementsAre(1, 2, 3, 4, 5));
  EXPECT_THAT(harness_.Pull("sub"), IsEmpty());
  EXPECT_EQ(harness_.Stats("sub").backlog, 0u);
  EXPECT_EQ(harness_.Stats("sub").dead_lettered, 1u);
  const auto letters = harness_.Pull("letters");
  ASSERT_THAT(letters, SizeIs(1));
  const MessageView letter = letters[0].view();
  EXPECT_EQ(letter.data(), "a");
  EXPECT_EQ(letter.ordering_key(), "key");
  EXPECT_EQ(letters[0].batch.publish_time, harness_.now());
  EXPECT_EQ(letters[0].attempt, 0);
  EXPECT_THAT(
      AttributesOf(letter),
      UnorderedElementsAre(
          Pair("own", "kept"), Pair("CloudPubSubDeadLetterSourceDeliveryCount", "5"),
          Pair("CloudPubSubDeadLetterSourceSubscription", "sub"),
          Pair("CloudPubSubDeadLetterSourceSubscriptionProject", "p"),
          Pair("CloudPubSubDeadLetterSourceMessageId", "1"),
          Pair(kCause, "the subscriber sent a nack"),
          Pair("CloudPubSubDeadLetterSourceTopicPublishTime", "2023-11-14T22:13:20.000+00:00")));
}

TEST_F(DeadLetterTopic, CountExpiredLeases) {
  Subscribe();
  harness_.PublishData("top", {"a"});
  for (int i = 0; i < 5; ++i) {
    ASSERT_THAT(harness_.Pull("sub"), SizeIs(1)) << i;
    harness_.RunFor(kLease);
  }
  EXPECT_THAT(DataOf(harness_.Pull("letters")), ElementsAre("a"));
}

TEST_F(DeadLetterTopic, KeepTheirCauseWhileTheirPayloadIsOnDisk) {
  Subscribe();
  harness_.PublishData("top", {"a"});
  NackTimes("sub", 4);
  ASSERT_THAT(harness_.Pull("sub"), SizeIs(1));
  harness_.ledger().DropFromMemory();
  harness_.RunFor(kLease);
  EXPECT_EQ(harness_.Pull("letters").at(0).view().FindAttribute(kCause), "the lease expired");
}

TEST_F(DeadLetterTopic, NameTheStatusOfAFailedPushButNothingElseOfTheResponse) {
  Subscribe({.retry = MessageRetryPolicy{absl::Seconds(1), absl::Seconds(1)},
             .push = PushTarget{.endpoint = "http://x/"}});
  harness_.PublishData("top", {"a"});
  for (std::size_t i = 0; i < 5; ++i) {
    harness_.machine().PushFinished(
        harness_.pushes().at(i).id,
        {.kind = PushOutcome::Kind::kRefused,
         .http_status = 500,
         .message = "secret",
         .response = std::make_shared<KeptResponse>(KeptResponse{.location = "/secret"})},
        harness_.now());
    harness_.RunFor(absl::Seconds(2));
  }
  const auto letters = harness_.Pull("letters");
  EXPECT_EQ(letters.at(0).view().FindAttribute(kCause), "HTTP 500");
  EXPECT_THAT(AttributesOf(letters.at(0).view()), SizeIs(6));
}

TEST_F(DeadLetterTopic, DoNotWaitForTheirRetryPolicy) {
  Subscribe({.retry = MessageRetryPolicy{absl::Seconds(10), absl::Seconds(10)}});
  harness_.PublishData("top", {"a"});
  for (int i = 0; i < 5; ++i) {
    const auto messages = harness_.Pull("sub");
    ASSERT_THAT(messages, SizeIs(1)) << i;
    harness_.Nack("sub", messages);
    if (i < 4) harness_.RunFor(absl::Seconds(10));
  }
  EXPECT_THAT(DataOf(harness_.Pull("letters")), ElementsAre("a"));
}

TEST_F(DeadLetterTopic, KeepTheirAttemptsAcrossARestart) {
  Subscribe();
  harness_.PublishData("top", {"a"});
  EXPECT_THAT(NackTimes("sub", 3), ElementsAre(1, 2, 3));
  harness_.Restart();
  EXPECT_THAT(NackTimes("sub", 2), ElementsAre(4, 5));
  EXPECT_THAT(DataOf(harness_.Pull("letters")), ElementsAre("a"));
  harness_.Restart();
  EXPECT_THAT(harness_.Pull("sub"), IsEmpty());
  EXPECT_THAT(DataOf(harness_.Pull("letters")), ElementsAre("a"));
}

TEST_F(DeadLetterTopic, WaitForAPayloadThatIsOnDisk) {
  Subscribe();
  harness_.PublishData("top", {"a"});
  EXPECT_THAT(NackTimes("sub", 4), SizeIs(4));
  const auto last = harness_.Pull("sub");
  ASSERT_THAT(last, SizeIs(1));
  harness_.ledger().DropFromMemory();
  const int loads = harness_.loads();
  harness_.Nack("sub", last);
  EXPECT_EQ(harness_.loads(), loads + 1);
  EXPECT_THAT(harness_.Pull("sub"), IsEmpty());
  EXPECT_THAT(DataOf(harness_.Pull("letters")), ElementsAre("a"));
  EXPECT_EQ(harness_.Stats("sub").dead_lettered, 1u);
}

TEST_F(DeadLetterTopic, AreDeliveredAgainWithABackoffWhenTheirTopicIsDeleted) {
  Subscribe();
  ASSERT_TRUE(harness_.machine().DeleteTopic(TestTopic("dead")).ok());
  harness_.PublishData("top", {"a"});
  EXPECT_THAT(NackTimes("sub", 6), ElementsAre(1, 2, 3, 4, 5, 6));
  int attempt = 6;
  for (const int delay_ms : {100, 200, 400, 800, 1'600, 3'200, 6'400, 10'000, 10'000}) {
    harness_.RunFor(absl::Milliseconds(delay_ms - 1));
    EXPECT_THAT(harness_.Pull("sub"), IsEmpty()) << delay_ms;
    harness_.RunFor(absl::Milliseconds(1));
    EXPECT_THAT(NackTimes("sub", 1), ElementsAre(++attempt));
  }
  EXPECT_EQ(harness_.Stats("sub").dead_lettered, 0u);
}

TEST(OwnTopic, GetsDeadLettersInStrictMode) {
  MessageMachineHarness h({.compatibility = Compatibility(true)});
  h.MakeTopic("top");
  h.MakeSubscription("sub", "top", {.dead_letters = DeadLetterPolicy{TestTopic("top"), 5}});
  h.PublishData("top", {"a"});
  for (int attempt = 1; attempt <= 5; ++attempt) {
    const auto messages = h.Pull("sub");
    ASSERT_THAT(messages, SizeIs(1));
    EXPECT_EQ(messages[0].attempt, attempt);
    h.Nack("sub", messages);
  }
  const auto letter = h.Pull("sub");
  ASSERT_THAT(letter, SizeIs(1));
  EXPECT_EQ(letter[0].attempt, 1);
  EXPECT_EQ(letter[0].token.sequence, 2u);
  EXPECT_EQ(h.Stats("sub").backlog, 1u);
}

TEST_F(DeadLetterTopic, NameOnlyTheirLastOriginWhenForwardedTwice) {
  Subscribe();
  harness_.MakeTopic("deeper");
  harness_.MakeSubscription("deepest", "deeper");
  const auto adds_policy = [](const SubscriptionConfig& config) -> StatusOr<SubscriptionConfig> {
    SubscriptionConfig changed = config;
    changed.dead_letters = DeadLetterPolicy{TestTopic("deeper"), 6};
    return changed;
  };
  ASSERT_TRUE(harness_.machine()
                  .UpdateSubscription(TestSubscription("letters"), adds_policy, harness_.now())
                  .ok());
  harness_.Publish("top", {{"a", "", {{"own", "kept"}}}});
  NackTimes("sub", 5);
  EXPECT_THAT(NackTimes("letters", 6), ElementsAre(1, 2, 3, 4, 5, 6));
  const auto letters = harness_.Pull("deepest");
  ASSERT_THAT(letters, SizeIs(1));
  const auto attributes = AttributesOf(letters[0].view());
  EXPECT_THAT(attributes, SizeIs(8));
  EXPECT_EQ(letters[0].view().FindAttribute("SluiceOriginalMessage"),
            "projects/p/topics/top/messages/1");
  EXPECT_EQ(letters[0].view().FindAttribute("CloudPubSubDeadLetterSourceSubscription"), "letters");
  EXPECT_EQ(letters[0].view().FindAttribute("CloudPubSubDeadLetterSourceDeliveryCount"), "6");
}

TEST_F(DeadLetterTopic, AreNeverFilteredMessages) {
  Subscribe({.filter = "attributes:match"});
  harness_.Publish("top", {{"a"}, {"b", "", {{"match", "1"}}}});
  EXPECT_THAT(NackTimes("sub", 5), SizeIs(5));
  EXPECT_THAT(DataOf(harness_.Pull("letters")), ElementsAre("b"));
  EXPECT_EQ(harness_.Stats("sub").dead_lettered, 1u);
}

TEST(OneAtATimeRestart, OnlyThePulledMessagesOfKeysKeepTheirLeases) {
  MessageMachineHarness h({.is_one_at_a_time = [](std::string_view) { return true; }});
  h.MakeTopic("top");
  h.MakeTopic("dead");
  SubscriptionConfig config{.is_ordered = true};
  config.dead_letters = {testing::TestTopic("dead"), 5};
  h.MakeSubscription("pull", "top", config);
  config.push = PushTarget{.endpoint = "http://endpoint/"};
  h.MakeSubscription("push", "top", config);
  h.Publish("top", {{"a1", "a"}, {"a2", "a"}, {"b1", "b"}, {"plain"}});
  const auto held = h.Pull("pull");
  ASSERT_THAT(DataOf(held), ElementsAre("a1", "b1", "plain"));
  h.PublishData("top", {"c1"}, "c");
  h.pushes().clear();

  h.Restart();
  const auto unleased = h.Pull("pull");
  EXPECT_THAT(DataOf(unleased), ElementsAre("plain", "c1"));
  EXPECT_EQ(h.pushes().size(), 4u);
  h.Acknowledge("pull", unleased);
  EXPECT_THAT(h.Acknowledge("pull", {held[0]}), ElementsAre(AckOutcome::kDone));
  h.RunFor(testing::kLease);
  const auto later = h.Pull("pull");
  ASSERT_THAT(DataOf(later), ElementsAre("a2", "b1"));
  EXPECT_EQ(later[1].attempt, 1) << "a restored lease expires without using an attempt";
}

void NackSevenTimes(MessageMachineHarness& h) {
  for (int i = 0; i < 7; ++i) {
    h.Nack("sub", h.Pull("sub"));
    h.RunFor(absl::Seconds(1));  // the backoff after the last attempt
  }
}

TEST(UnreadDeadLetterTopic, GetsMessagesOnlyWithARetentionOrInStrictMode) {
  for (const bool is_strict : {false, true}) {
    for (const bool has_retention : {false, true}) {
      MessageMachineHarness h({.compatibility = Compatibility(is_strict)});
      h.MakeTopic("top");
      h.MakeTopic("dead", has_retention ? TopicConfig{.retention = absl::Hours(1)} : TopicConfig());
      h.MakeSubscription("sub", "top", {.dead_letters = DeadLetterPolicy{TestTopic("dead"), 5}});
      h.PublishData("top", {"a"});
      NackSevenTimes(h);
      const bool is_forwarded = is_strict || has_retention;
      EXPECT_EQ(h.Stats("sub").backlog, is_forwarded ? 0u : 1u) << is_strict << has_retention;
      h.MakeSubscription("letters", "dead");
      h.Nack("sub", h.Pull("sub"));
      EXPECT_EQ(h.Stats("sub").backlog, 0u);
      EXPECT_EQ(h.Stats("letters").backlog, is_forwarded ? 0u : 1u) << is_strict << has_retention;
    }
  }
}

TEST(UnreadDeadLetterTopic, GetsAMessageThatNoFilterAcceptsOnlyInStrictMode) {
  for (const bool is_strict : {false, true}) {
    MessageMachineHarness h({.compatibility = Compatibility(is_strict)});
    h.MakeTopic("top");
    h.MakeTopic("dead");
    h.MakeSubscription("picky", "dead", {.filter = "attributes:wanted"});
    h.MakeSubscription("sub", "top", {.dead_letters = DeadLetterPolicy{TestTopic("dead"), 5}});
    h.Publish("top", {{"no"}, {"yes", "", {{"wanted", ""}}}});
    NackSevenTimes(h);
    EXPECT_THAT(DataOf(h.Pull("picky")), ElementsAre("yes"));
    EXPECT_EQ(h.Stats("sub").backlog, is_strict ? 0u : 1u);
    EXPECT_EQ(h.Stats("sub").dead_lettered_unread, is_strict ? 0u : 3u);
    h.MakeSubscription("sources", "dead",
                       {.filter = "attributes:CloudPubSubDeadLetterSourceSubscription"});
    h.Nack("sub", h.Pull("sub"));
    EXPECT_EQ(h.Stats("sub").backlog, 0u);
    EXPECT_EQ(h.Pull("sources").size(), is_strict ? 0u : 1u);
  }
}

TEST(UnreadDeadLetterTopic, TakesAPublishedDeadLetterOnlyInStrictMode) {
  for (const bool is_strict : {false, true}) {
    for (const std::string mark :
         {"dead-letter-reason", "dlq-error", "CloudPubSubDeadLetterSourceSubscription"}) {
      MessageMachineHarness h({.compatibility = Compatibility(is_strict)});
      const auto publish = [&h](const char* topic, const std::string& attribute) {
        const auto payload = testing::TestPayload({{"plain"}, {"a", "", {{attribute, "x"}}}});
        return h.machine().Publish(TestTopic(topic), payload, {}, h.now()).status();
      };
      h.MakeTopic("dead");
      h.MakeTopic("retaining", {.retention = absl::Hours(1)});
      EXPECT_TRUE(publish("dead", mark + "s").ok());
      EXPECT_TRUE(publish("retaining", mark).ok());
      const Status refusal = publish("dead", mark);
      EXPECT_EQ(absl::IsFailedPrecondition(refusal), !is_strict) << refusal;
      if (!is_strict) {
        EXPECT_THAT(std::string(Message(refusal)),
                    ::testing::ContainsRegex("messages.1. .* attribute \"" + mark));
      }
      h.MakeSubscription("picky", "dead", {.filter = "attributes:wanted"});
      EXPECT_EQ(publish("dead", mark).ok(), is_strict);
      h.MakeSubscription("letters", "dead", {.filter = "attributes:" + mark});
      EXPECT_TRUE(publish("dead", mark).ok());
      EXPECT_THAT(DataOf(h.Pull("letters")), ElementsAre("a"));
    }
  }
}

}  // namespace
}  // namespace sluice::core::machine_delivery_test

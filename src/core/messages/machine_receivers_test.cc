// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "core/messages/machine.h"
#include "core/messages/stream_budget.h"
#include "core/messages/testing/message_machine_harness.h"

// Receivers: waiting pulls, and streams with their credit.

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
using testing::TestPayload;
using testing::TestSubscription;
using testing::TestTopic;
using ::testing::UnorderedElementsAre;

// --- Pulls ---

TEST(Pull, IsCompletedByTheFirstMessage) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  const ReceiverId pull = *harness.StartPull("sub", 10, absl::Seconds(5));
  harness.RunFor(absl::Seconds(3));
  EXPECT_FALSE(harness.WasAnswered(pull));
  harness.Publish("top", {{"a"}, {"b"}});
  EXPECT_THAT(DataOf(harness.Take(pull)), ElementsAre("a", "b"));
}

// A subscription that reads a long backlog would otherwise starve the others.
TEST(Pull, LoadsFromDiskInTurnWithOtherSubscriptions) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("behind", "top");
  harness.MakeSubscription("ahead", "top");
  harness.PublishData("top", {"1", "2", "3", "4", "5", "6"});
  harness.Acknowledge("ahead", harness.Pull("ahead", 4));
  harness.Restart();
  harness.Settle();
  harness.ledger().SetBatchesPerLoad(1);
  for (const char* name : {"behind", "ahead"}) {
    ASSERT_TRUE(harness.machine().OpenStream(TestSubscription(name), {kLease}, harness.now()).ok());
  }
  std::vector<MessageSequence> loaded;
  for (int i = 0; i < 4; ++i) {
    harness.machine().Advance(harness.now());
    ASSERT_THAT(harness.effects().loads, SizeIs(1));
    const LoadMessages load = std::exchange(harness.effects().loads, {})[0];
    loaded.push_back(load.sequence);
    harness.ledger().Load(load);
    harness.machine().MessagesLoaded(load, harness.now());
  }
  EXPECT_THAT(loaded, ElementsAre(1, 5, 2, 6));
}

TEST(Pull, IsCompletedEmptyAfterItsWait) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  const ReceiverId pull = *harness.StartPull("sub", 10, absl::Seconds(5));
  EXPECT_EQ(harness.machine().NextDeadline(), harness.now() + absl::Seconds(5));
  harness.RunFor(absl::Seconds(5) - absl::Microseconds(1));
  EXPECT_FALSE(harness.WasAnswered(pull));
  harness.RunFor(absl::Microseconds(1));
  EXPECT_TRUE(harness.WasAnswered(pull));
  EXPECT_THAT(harness.Take(pull), IsEmpty());
  harness.PublishData("top", {"a"});
  EXPECT_THAT(harness.Take(pull), IsEmpty()) << "an answered pull gets no more";
}

TEST(Pull, GetsNoMoreThanItRequested) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  harness.Publish("top", {{"a"}, {"b"}, {"c"}});
  EXPECT_THAT(DataOf(harness.Pull("sub", 2)), ElementsAre("a", "b"));
  EXPECT_THAT(DataOf(harness.Pull("sub", 2)), ElementsAre("c"));
}

TEST(Pull, IsLimitedInBytes) {
  MessageMachineHarness harness({.pull_bytes_max = 1000});
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  harness.Publish("top", Messages(3, std::string(400, 'x')));
  harness.Publish("top", Messages(1, std::string(5000, 'x')));
  EXPECT_THAT(harness.Pull("sub"), SizeIs(2));
  EXPECT_THAT(harness.Pull("sub"), SizeIs(1));
  EXPECT_THAT(harness.Pull("sub"), SizeIs(1)) << "one message goes, however large";
}

TEST(Pull, LeasesForTheDeadlineOfItsSubscription) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top", {.ack_deadline_seconds = 17});
  harness.PublishData("top", {"a"});
  ASSERT_THAT(harness.Pull("sub"), SizeIs(1));
  harness.RunFor(absl::Seconds(17) - absl::Microseconds(1));
  EXPECT_THAT(harness.Pull("sub"), IsEmpty());
  harness.RunFor(absl::Microseconds(1));
  EXPECT_THAT(harness.Pull("sub"), SizeIs(1));
}

TEST(Pull, WaitsForMessagesOnDisk) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  harness.PublishData("top", {"a", "b"});
  harness.ledger().DropFromMemory();
  harness.ledger().SetBatchesPerLoad(1);
  EXPECT_THAT(DataOf(harness.Pull("sub")), ElementsAre("a")) << "what there is goes at once";
  EXPECT_THAT(DataOf(harness.Pull("sub")), ElementsAre("b"));
  EXPECT_EQ(harness.loads(), 2);
}

TEST(Pull, EndsWithAnErrorWhenItsSubscriptionIsDeleted) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  for (const char* id : {"deleted", "detached", "pushing"}) harness.MakeSubscription(id, "top");
  const ReceiverId deleted = *harness.StartPull("deleted", 1, absl::Seconds(5));
  const ReceiverId detached = *harness.StartPull("detached", 1, absl::Seconds(5));
  const ReceiverId pushing = *harness.StartPull("pushing", 1, absl::Seconds(5));
  ASSERT_TRUE(harness.machine().DeleteSubscription(TestSubscription("deleted")).ok());
  ASSERT_TRUE(harness.machine().DetachSubscription(TestSubscription("detached")).ok());
  const auto push = [](const SubscriptionConfig& config) -> StatusOr<SubscriptionConfig> {
    SubscriptionConfig changed = config;
    changed.push = PushTarget{.endpoint = "http://localhost/"};
    return changed;
  };
  ASSERT_TRUE(
      harness.machine().UpdateSubscription(TestSubscription("pushing"), push, harness.now()).ok());
  harness.Settle();
  EXPECT_EQ(harness.EndOf(deleted)->code(), absl::StatusCode::kNotFound);
  EXPECT_EQ(harness.EndOf(detached)->code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(harness.EndOf(pushing)->code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(harness.StartPull("deleted", 1, {}).status().code(), absl::StatusCode::kNotFound);
  EXPECT_EQ(harness.StartPull("detached", 1, {}).status().code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(harness.StartPull("pushing", 1, {}).status().code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(harness.OpenStream("pushing", {.lease = kLease}).status().code(),
            absl::StatusCode::kFailedPrecondition);
}

// --- Streams ---

TEST(Stream, GetsNoMoreMessagesThanItMayHaveUnacknowledged) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  const ReceiverId stream =
      harness.OpenStream("sub", {.lease = kLease, .outstanding_max = 3})->stream;
  harness.Publish("top", Messages(10));
  auto messages = harness.Take(stream);
  ASSERT_THAT(messages, SizeIs(3));
  harness.Acknowledge("sub", {messages[0], messages[1]});
  EXPECT_THAT(harness.Take(stream), SizeIs(2));
  harness.Nack("sub", {messages[2]});
  EXPECT_THAT(harness.Take(stream), SizeIs(1)) << "a nacked message makes room, too";
  harness.RunFor(kLease);
  EXPECT_THAT(harness.Take(stream), SizeIs(3)) << "so does a lease that ended";
}

TEST(Stream, IsCappedByTheServerLimit) {
  MessageMachineHarness harness({.outstanding_per_stream_max = 2});
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  const ReceiverId modest =
      harness.OpenStream("sub", {.lease = kLease, .outstanding_max = 1})->stream;
  const ReceiverId greedy = harness.OpenStream("sub", {.lease = kLease})->stream;
  harness.Publish("top", Messages(10));
  EXPECT_THAT(harness.Take(modest), SizeIs(1));
  EXPECT_THAT(harness.Take(greedy), SizeIs(2));
}

TEST(Stream, GetsNoMoreBytesThanItMayHaveUnacknowledged) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  const ReceiverId stream =
      harness.OpenStream("sub", {.lease = kLease, .outstanding_bytes = 1000})->stream;
  harness.Publish("top", Messages(1, std::string(5000, 'x')));
  harness.Publish("top", Messages(3, std::string(400, 'x')));
  auto large = harness.Take(stream);
  ASSERT_THAT(large, SizeIs(1)) << "one goes alone, however large";
  harness.Acknowledge("sub", large);
  const auto small = harness.Take(stream);
  ASSERT_THAT(small, SizeIs(2));
  harness.Acknowledge("sub", {small[0]});
  EXPECT_THAT(harness.Take(stream), SizeIs(1));
}

TEST(Stream, LeavesMessagesToOthersAtItsByteLimit) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  const ReceiverId full =
      harness.OpenStream("sub", {.lease = kLease, .outstanding_bytes = 500})->stream;
  harness.Publish("top", Messages(1, std::string(400, 'x')));
  ASSERT_THAT(harness.Take(full), SizeIs(1));
  const ReceiverId free = harness.OpenStream("sub", {.lease = kLease})->stream;
  harness.Publish("top", Messages(4, std::string(400, 'x')));
  EXPECT_THAT(harness.Take(full), IsEmpty());
  EXPECT_THAT(harness.Take(free), SizeIs(4));
}

TEST(Stream, GetsNothingWhileTooMuchIsUnwritten) {
  MessageMachineHarness harness({.unwritten_bytes_max = 1000, .stream_bytes_max = 600});
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  const ReceiverId stream = harness.OpenStream("sub", {.lease = kLease})->stream;
  harness.Publish("top", Messages(10, std::string(500, 'x')));
  const auto first = harness.Take(stream);
  ASSERT_THAT(first, SizeIs(2));
  // Acknowledging does not make room for what the client does not read.
  harness.Acknowledge("sub", first);
  EXPECT_THAT(harness.Take(stream), IsEmpty());
  harness.machine().StreamWritten(stream, first[0].batch.payload->SizeOf(0));
  harness.Settle();
  EXPECT_THAT(harness.Take(stream), SizeIs(1));
}

TEST(Stream, TakesTurnsWithOthers) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  const ReceiverId one = harness.OpenStream("sub", {.lease = kLease})->stream;
  const ReceiverId two = harness.OpenStream("sub", {.lease = kLease})->stream;
  for (int i = 0; i < 10; ++i) harness.Publish("top", Messages(1));
  EXPECT_THAT(harness.Take(one), SizeIs(5));
  EXPECT_THAT(harness.Take(two), SizeIs(5));
}

// The first stream would otherwise take all of them.
TEST(Stream, SharesNewOrderingKeysWithOthers) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top", {.is_ordered = true});
  std::vector<ReceiverId> streams(5);
  for (ReceiverId& stream : streams) {
    stream = harness.OpenStream("sub", {.lease = kLease, .outstanding_max = 50})->stream;
  }
  std::vector<TestMessage> messages = Messages(20);
  for (std::size_t i = 0; i < messages.size(); ++i) messages[i].key = std::to_string(i % 4);
  harness.Publish("top", messages);
  std::vector<std::size_t> counts;
  for (const ReceiverId stream : streams) {
    const auto got = harness.Take(stream);
    counts.push_back(got.size());
    for (const DeliveredMessage& each : got) {
      EXPECT_EQ(each.view().ordering_key(), got[0].view().ordering_key());
    }
  }
  EXPECT_THAT(counts, UnorderedElementsAre(5, 5, 5, 5, 0));
}

TEST(Stream, GetsManyOrderingKeysInOneAnswer) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top", {.is_ordered = true});
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(harness.OpenStream("sub", {.lease = kLease}).ok());
  std::vector<TestMessage> messages = Messages(900);
  for (std::size_t i = 0; i < messages.size(); ++i) messages[i].key = std::to_string(i);
  MessageMachine& machine = harness.machine();
  ASSERT_TRUE(machine.Publish(TestTopic("top"), TestPayload(messages), {}, harness.now()).ok());
  machine.Advance(harness.now());
  const std::vector<DeliverMessages>& answers = harness.effects().deliveries;
  ASSERT_THAT(answers, SizeIs(2));
  EXPECT_EQ(answers[0].messages.messages.size() + answers[1].messages.messages.size(), 900u);
  EXPECT_GT(std::min(answers[0].messages.messages.size(), answers[1].messages.messages.size()),
            250u);
}

TEST(Stream, KeepsItsLeasesAfterAPauseOfTheProcess) {
  MessageMachineHarness harness({.pause_min = absl::Seconds(6)});
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top", {.is_exactly_once = true});
  const ReceiverId stream = harness.OpenStream("sub", {.lease = kLease})->stream;
  harness.Publish("top", Messages(2));
  const auto messages = harness.Take(stream);
  ASSERT_THAT(messages, SizeIs(2));
  harness.Skip(absl::Minutes(10));
  harness.Settle();
  EXPECT_THAT(harness.Acknowledge("sub", {messages[0]}), ElementsAre(AckOutcome::kDone));
  harness.RunFor(kLease);
  EXPECT_THAT(harness.Take(stream), SizeIs(1)) << "a lease still ends";
}

TEST(Stream, ContinuesWhenAnotherCloses) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  const ReceiverId gone = harness.OpenStream("sub", {.lease = kLease})->stream;
  harness.Publish("top", Messages(2));
  ASSERT_THAT(harness.Take(gone), SizeIs(2));
  const ReceiverId left = harness.OpenStream("sub", {.lease = kLease})->stream;
  harness.machine().CloseStream(gone);
  EXPECT_EQ(harness.Stats("sub").streams, 1u);
  harness.RunFor(kLease - absl::Microseconds(1));
  EXPECT_THAT(harness.Take(left), IsEmpty()) << "leases of a closed stream run on";
  harness.RunFor(absl::Microseconds(1));
  EXPECT_THAT(harness.Take(left), SizeIs(2));
}

TEST(Stream, SetsTheLeaseOfLaterMessages) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  const ReceiverId stream =
      harness.OpenStream("sub", {.lease = kLease, .outstanding_max = 1})->stream;
  harness.Publish("top", Messages(1));
  harness.Acknowledge("sub", harness.Take(stream));
  harness.machine().SetStreamLease(stream, absl::Seconds(60));
  harness.Publish("top", Messages(1));
  ASSERT_THAT(harness.Take(stream), SizeIs(1));
  harness.RunFor(absl::Seconds(60) - absl::Microseconds(1));
  EXPECT_THAT(harness.Take(stream), IsEmpty());
  harness.RunFor(absl::Microseconds(1));
  EXPECT_THAT(harness.Take(stream), SizeIs(1));
}

TEST(Stream, IsNotifiedOfNewProperties) {
  MessageMachineHarness harness;
  harness.MakeTopic("top");
  harness.MakeSubscription("sub", "top");
  const StreamOpened opened = *harness.OpenStream("sub", {.lease = kLease});
  EXPECT_FALSE(opened.properties.is_exactly_once);
  const auto exactly_once = [](const SubscriptionConfig& c) -> StatusOr<SubscriptionConfig> {
    SubscriptionConfig changed = c;
    changed.is_exactly_once = true;
    return changed;
  };
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(harness.machine()
                    .UpdateSubscription(TestSubscription("sub"), exactly_once, harness.now())
                    .ok());
    harness.Settle();
  }
  ASSERT_THAT(harness.properties(), SizeIs(1)) << "only of a change";
  EXPECT_EQ(harness.properties()[0].receiver, opened.stream);
  EXPECT_TRUE(harness.properties()[0].properties.is_exactly_once);
}

TEST(Burst, IsSharedByIdleStreamsWhetherItIsPublishedOrReplayed) {
  for (const bool is_ordered : {false, true}) {
    for (const int count : {3, 30, 300, 2000}) {
      MessageMachineHarness h;
      h.MakeTopic("top");
      SubscriptionConfig config{.is_ordered = is_ordered};
      config.retains_acked = true;
      h.MakeSubscription("sub", "top", config);
      std::vector<ReceiverId> streams(3);
      for (ReceiverId& each : streams)
        each = h.OpenStream("sub", {.lease = testing::kLease})->stream;
      const auto expect_shared = [&] {
        for (const ReceiverId each : streams) {
          const auto messages = h.Take(each);
          EXPECT_GE(5 * std::ssize(messages), count);
          h.Acknowledge("sub", messages);
        }
        EXPECT_EQ(h.Stats("sub").backlog, 0u);
      };
      h.Publish("top", testing::Messages(count));
      expect_shared();
      ASSERT_TRUE(h.SeekToTime("sub", h.now() - absl::Seconds(1)).ok());
      expect_shared();
    }
  }
}

TEST(StreamBudget, StreamsThatReadGetTheirBacklogsWithinTheBudgetBesideStoppedOnes) {
  constexpr std::size_t kBudget = 1u << 20;
  constexpr int kMessages = 20;
  for (unsigned seed = 0; seed < 20; ++seed) {
    std::mt19937 random(seed);
    MessageMachineHarness h({.all_unwritten_bytes_max = kBudget});
    h.DisableChecks();
    h.MakeTopic("top");
    const std::size_t largest = std::size_t{4096} << (seed % 10);  // up to twice the budget
    const std::size_t stopped = largest <= kBudget / 8 ? 3 : 0;
    struct Stream {
      ReceiverId id = 0;
      std::size_t unwritten = 0;
      int received = 0;
    };
    std::vector<Stream> streams(4 + random() % 40);
    for (std::size_t n = 0; n < streams.size(); ++n) {
      h.MakeSubscription(std::to_string(n), "top");
      streams[n].id =
          h.OpenStream(std::to_string(n),
                       testing::StreamOf(std::to_string(n < stopped || seed % 2 == 0 ? n : 99)))
              ->stream;
    }
    for (int n = 0; n < kMessages; ++n)
      h.PublishData("top", {std::string(1 + random() % largest, 'm')});
    for (;;) {
      std::size_t held = 0;
      std::vector<Stream*> writing;
      for (Stream& each : streams) {
        for (const DeliveredMessage& message : h.Take(each.id)) {
          each.unwritten += message.batch.payload->SizeOf(0);
          ++each.received;
        }
        if (each.unwritten < kReportedBytesMin) continue;
        held += each.unwritten;
        if (&each >= &streams[stopped]) writing.push_back(&each);
      }
      ASSERT_LE(held, kBudget * 5 / 4 + largest + 2 * kReportedBytesMin) << seed;
      if (writing.empty()) break;
      Stream& next = *writing[random() % writing.size()];
      h.machine().StreamWritten(next.id, std::exchange(next.unwritten, 0));
      h.Settle();
    }
    for (std::size_t n = stopped; n < streams.size(); ++n)
      EXPECT_EQ(streams[n].received, kMessages) << seed;
  }
}

}  // namespace
}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#include "subscriber_state.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sluice/env/system.h"

namespace sluice::gcp::subscriber_state_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Not;

class SubscriberStateTest : public ::testing::Test {
 protected:
  /// Opens the next stream, and returns its limit; 0 if none may be opened.
  std::int64_t Open() {
    const std::int64_t limit = state.NextStreamLimit().value_or(0);
    if (limit > 0) state.OnStreamOpen(limit, now);
    return limit;
  }
  /// The first letter of a name is the ordering key.
  void Deliver(const std::vector<std::string>& names) {
    google::pubsub::v1::StreamingPullResponse response;
    response.mutable_subscription_properties()->set_message_ordering_enabled(true);
    response.mutable_subscription_properties()->set_exactly_once_delivery_enabled(is_exactly_once);
    for (const std::string& name : names) {
      auto& received = *response.add_received_messages();
      received.set_ack_id(name + std::string(deliveries[name]++, '\''));
      received.mutable_message()->set_message_id(name);
      received.mutable_message()->set_ordering_key(name.substr(0, 1));
    }
    state.OnStreamResponse(&response, now);
  }
  std::vector<std::string> Take() {
    std::vector<std::string> names;
    for (const Delivery& each : state.inbox().Take(1000)) {
      leases[names.emplace_back(each.message.message_id())] = each.lease;
    }
    return names;
  }
  /// Lets time pass, and responds to the calls that are due then. Returns them.
  std::vector<std::string> Pass(Duration span = absl::ZeroDuration(), const Status& status = {}) {
    now = env::After(now, span);
    std::vector<std::string> texts;
    for (auto calls = state.Advance(now); !calls.empty(); calls = state.Advance(now)) {
      for (const LeaseTable::Call& call : calls) {
        std::string& text = texts.emplace_back(call.kind == LeaseTable::Kind::kAcknowledge
                                                   ? "ack"
                                                   : absl::FormatDuration(call.deadline));
        for (std::size_t i = 0; i < call.ack_ids.size(); ++i) (text += ' ') += call.ack_ids[i];
        LeaseTable::PendingCallbacks callbacks;
        state.leases().OnResponse(call, status, now, &callbacks);
      }
    }
    return texts;
  }
  void Acknowledge(const std::string& name) {
    LeaseTable::Settled none;
    EXPECT_TRUE(state.leases().Acknowledge(leases.at(name), none));
  }
  void Retry(const std::string& name, Duration delay,
             LaterMessages later = LaterMessages::kWithdrawn) {
    LeaseTable::Settled none;
    state.leases().SuspendKey(leases.at(name), later);
    EXPECT_EQ(state.leases().Return(leases.at(name), delay, none, now), Status());
  }
  bool Holds(const std::string& name) { return state.leases().Holds(leases.at(name), now); }

  env::MonotonicTime now{std::chrono::hours(1)};
  env::SystemRandom random;
  const SubscriberSettings settings{.flow = FlowLimit{.messages = 4, .messages_min = 4},
                                    .on_expiry = [] {}};
  SubscriberState state{&settings, &random};
  bool is_exactly_once = false;
  std::map<std::string, std::size_t> deliveries;
  std::map<std::string, std::uint64_t> leases;
};

TEST_F(SubscriberStateTest, ANewLimitReplacesTheStream) {
  EXPECT_EQ(Open(), 4);
  Deliver({"a1", "b1"});
  state.SetFlow({.messages = 32, .messages_min = 4, .is_strict = false});
  Pass();
  ASSERT_TRUE(state.is_stream_closing());
  state.OnStreamEnd();
  EXPECT_EQ(Open(), 32);
  Pass(absl::Seconds(20));
  EXPECT_FALSE(state.is_stream_closing());
}

TEST_F(SubscriberStateTest, ReconnectsDoNotAddUpToAHoard) {
  Open();
  Deliver({"a1", "b1", "c1", "d1"});
  Take();
  state.OnStreamEnd();
  EXPECT_EQ(Open(), 0);
  Acknowledge("a1");
  Pass();
  EXPECT_EQ(Open(), 1);
  Deliver({"e1"});
  Acknowledge("b1");
  Acknowledge("c1");
  Pass(absl::Milliseconds(900));
  EXPECT_FALSE(state.is_stream_closing());
  Pass(absl::Milliseconds(100));
  ASSERT_TRUE(state.is_stream_closing()) << "it is full, and two workers are idle";
  state.OnStreamEnd();
  EXPECT_EQ(Open(), 2);
}

TEST_F(SubscriberStateTest, ANewStreamNeverBringsMoreThanThereIsRoomFor) {
  state.SetFlow({.messages = 1000, .messages_min = 4, .is_strict = false});
  Open();
  std::vector<std::string> names;
  for (int i = 0; i < 300; ++i) names.push_back(fmt::format("a{}", i));
  Deliver(names);
  Take();
  state.OnStreamEnd();
  EXPECT_EQ(Open(), 0) << "the workers have enough to wait for more room";
  for (std::size_t i = 0; i < 50; ++i) Acknowledge(names[i]);
  Pass();
  EXPECT_EQ(Open(), 750);
}

TEST_F(SubscriberStateTest, AStreamClosesOnceUnparkedMessagesHaveTakenItsRoom) {
  state.SetFlow({.messages = 1000, .messages_min = 4, .is_strict = false});
  Open();
  Deliver({"a"});
  Take();
  ASSERT_TRUE(state.leases().Park(leases.at("a"), now));
  state.OnStreamEnd();
  ASSERT_EQ(Open(), 1000);
  state.leases().Unpark(leases.at("a"), now);
  for (int i = 0; i < 998; ++i) Deliver({fmt::format("b{}", i)});
  Pass();
  EXPECT_FALSE(state.is_stream_closing());
  Deliver({"c"});
  Pass();
  EXPECT_FALSE(state.HasRoom());
  EXPECT_TRUE(state.is_stream_closing()) << "one more message may come, and would stay unread";
}

TEST_F(SubscriberStateTest, DrainHandsOutWhatWasOnItsWayAndDefersReturns) {
  Open();
  Deliver({"a1"});
  Take();
  state.Drain();
  LeaseTable::Settled none;
  ASSERT_EQ(state.leases().Return(leases.at("a1"), absl::ZeroDuration(), none, now), Status());
  EXPECT_THAT(Pass(), IsEmpty()) << "it would come back on the stream";
  Deliver({"b1"});
  state.OnStreamEnd();
  EXPECT_THAT(Pass(), ElementsAre("0 a1"));
  EXPECT_FALSE(state.is_drained());
  EXPECT_THAT(Take(), ElementsAre("b1"));
  EXPECT_TRUE(state.is_drained());
  EXPECT_EQ(Open(), 0);
}

TEST_F(SubscriberStateTest, MessagesBehindADelayedOneStayLeasedAndAreNotReturned) {
  Open();
  Deliver({"a1", "a2", "b1"});
  Take();
  Retry("a1", absl::Seconds(50));
  Deliver({"a3"});
  EXPECT_FALSE(Holds("a2"));
  EXPECT_TRUE(Holds("b1"));
  EXPECT_THAT(Take(), IsEmpty());
  Acknowledge("b1");
  EXPECT_THAT(Pass(), ElementsAre("ack b1", "1m a1"));
  ASSERT_TRUE(state.is_stream_closing()) << "to make room for other keys";
  state.OnStreamEnd();
  EXPECT_EQ(Open(), 4);
  EXPECT_THAT(Pass(absl::Seconds(40)), ElementsAre("1m a2 a3"));
  EXPECT_THAT(Pass(absl::Seconds(10)), IsEmpty()) << "not while a stream is open";
  ASSERT_TRUE(state.is_stream_closing());
  Deliver({"a4"});
  state.OnStreamEnd();
  EXPECT_THAT(Pass(absl::ZeroDuration(), Unavailable("")), ElementsAre("0 a1"));
  EXPECT_EQ(Open(), 0) << "not before the service has the nack";
  EXPECT_THAT(Pass(absl::Seconds(1)), ElementsAre("0 a1"));
  EXPECT_EQ(Open(), 4);
  Deliver({"a1", "a2"});
  EXPECT_THAT(Take(), ElementsAre("a1", "a2"));
}

TEST_F(SubscriberStateTest, MessagesThatMightNotBeWithdrawnAreReturnedInOrder) {
  Open();
  Deliver({"a1", "a2", "a3"});
  Take();
  Retry("a1", absl::ZeroDuration(), LaterMessages::kReturned);
  state.OnStreamEnd();
  EXPECT_THAT(Pass(), ElementsAre("0 a1 a2 a3"));
}

TEST_F(SubscriberStateTest, AtTheEndMessagesBehindADelayedOneOutlastIt) {
  Open();
  Deliver({"a1", "a2"});
  Take();
  Retry("a1", absl::Seconds(200));
  EXPECT_THAT(Pass(), ElementsAre("3m30s a1"));
  state.Stop(now);
  state.OnStreamEnd();
  state.leases().ReturnAll();
  EXPECT_THAT(Pass(), ElementsAre("3m50s a2"));
  EXPECT_TRUE(state.leases().is_empty());
}

TEST_F(SubscriberStateTest, ALeaseExpiresWithTheLaterOnesOfItsKey) {
  Open();
  Deliver({"a1"});
  now = env::After(now, absl::Seconds(30));
  Deliver({"a2", "b1"});
  Take();
  now = env::After(now, absl::Seconds(30));
  EXPECT_FALSE(Holds("a1"));
  EXPECT_FALSE(Holds("a2"));
  EXPECT_TRUE(Holds("b1"));
  EXPECT_TRUE(state.TakeEvents().has_expiry);
  Deliver({"a1", "a2"});
  EXPECT_THAT(Take(), ElementsAre("a1", "a2"));
  EXPECT_TRUE(Holds("a1"));
}

TEST_F(SubscriberStateTest, ExactlyOnceDeliveriesAreConfirmedBeforeTheyAreHandedOut) {
  is_exactly_once = true;
  Open();
  Deliver({"a1"});
  EXPECT_THAT(Take(), IsEmpty());
  EXPECT_THAT(Pass(), ElementsAre("1m a1"));
  EXPECT_THAT(Take(), ElementsAre("a1"));
  EXPECT_TRUE(Holds("a1"));
  Deliver({"b1"});
  EXPECT_THAT(Pass(absl::ZeroDuration(), InvalidArgument("expired")), Not(IsEmpty()));
  Take();
  EXPECT_FALSE(Holds("b1"));
}

}  // namespace
}  // namespace sluice::gcp::subscriber_state_test

// SPDX-License-Identifier: Apache-2.0
// Tests that a client which fails, freezes or reads slowly does not harm the other clients.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/messages/testing/message_machine_harness.h"

namespace sluice::core::clients_test {
namespace {

using ::testing::IsEmpty;
using ::testing::SizeIs;

class Clients : public ::testing::Test {
 protected:
  void Begin(const SubscriptionConfig& config = {}, MessageLimits limits = {}) {
    limits.is_one_at_a_time = [](std::string_view) { return true; };
    h_.emplace(limits);
    h_->MakeTopic("top");
    h_->MakeSubscription("sub", "top", config);
  }
  static SubscriptionConfig OneAtATime() { return {.is_ordered = true}; }
  ReceiverId Open(const std::string& peer, int room = 0, const std::string& subscription = "sub") {
    return h_->OpenStream(subscription, testing::StreamOf(peer, room))->stream;
  }

  std::optional<testing::MessageMachineHarness> h_;
};

TEST_F(Clients, NoMessageFailsTwiceAtOneClientWhileAHealthyClientHasRoom) {
  for (unsigned seed = 0; seed < 24; ++seed) {
    std::mt19937 random(seed);
    Begin(seed % 2 == 0 ? SubscriptionConfig() : OneAtATime());
    std::vector<std::pair<unsigned, ReceiverId>> streams;
    // Client 0 is healthy. Of the others, the odd clients nack and the even clients are frozen.
    for (unsigned client = 0; client < 2 + seed % 3; ++client) {
      for (auto n = 1 + random() % 5; n > 0; --n)
        streams.emplace_back(client, Open(std::to_string(client)));
    }
    std::set<std::pair<unsigned, MessageSequence>> seen;
    for (int round = 0; round < 5 || h_->Stats("sub").backlog > 0; ++round) {
      ASSERT_LT(round, 500) << seed;
      if (round < 5)
        h_->PublishData("top", std::vector<std::string>(1 + random() % 9, "m"),
                        std::to_string(round));
      for (const auto& [client, stream] : streams) {
        const auto messages = h_->Take(stream);
        for (const auto& each : messages)
          ASSERT_TRUE(seen.emplace(client, each.token.sequence).second) << seed;
        if (client == 0) h_->Acknowledge("sub", messages);
        if (client % 2 == 1) h_->Nack("sub", messages);
      }
      h_->RunFor(testing::kLease / 3);
    }
  }
}

TEST_F(Clients, TheOthersShareTheRetriesOfOneClient) {
  Begin();
  const ReceiverId bad = Open("bad");
  h_->Publish("top", testing::Messages(300));
  const std::vector others = {Open("a"), Open("b"), Open("c")};
  h_->Nack("sub", h_->Take(bad));
  EXPECT_THAT(h_->Take(bad), IsEmpty());
  for (const ReceiverId each : others) EXPECT_GT(h_->Take(each).size(), 70u);
}

TEST_F(Clients, ARetryReturnsAtOnceIfTheOthersAreFull) {
  Begin();
  const ReceiverId bad = Open("bad");
  h_->Publish("top", testing::Messages(10));
  const ReceiverId small = Open("small", 3);
  h_->Nack("sub", h_->Take(bad));
  EXPECT_THAT(h_->Take(small), SizeIs(3));
  EXPECT_THAT(h_->Take(bad), SizeIs(7));
}

TEST_F(Clients, MessagesThatAlwaysFailAndNewMessagesBothGetTheirTurns) {
  for (const int room : {1, 2, 5}) {
    Begin();
    const std::vector streams = {Open("a", room), Open("b", room)};
    h_->Publish("top", testing::Messages(500));
    std::set<MessageSequence> seen;
    for (int round = 0; round < 20; ++round) {
      for (const ReceiverId each : streams) {
        const auto messages = h_->Take(each);
        for (const auto& message : messages) seen.insert(message.token.sequence);
        h_->Nack("sub", messages);
      }
    }
    EXPECT_NEAR(static_cast<double>(seen.size()), 20 * room, 5 * room);
  }
}

/// Clients with a limit of bytes work through small messages, which follow a large one.
class LargeRetry : public Clients {
 protected:
  static constexpr std::size_t kSmall = 1'000, kLimit = 40'000, kBacklog = 1'500;
  static constexpr MessageSequence kLarge = 1;
  struct Worker {
    ReceiverId stream = 0;
    bool is_stuck = false;
    std::size_t slow = 0;  // this many of its messages never finish
    std::deque<DeliveredMessage> held = {};
  };

  void Start(std::size_t large_bytes, const std::vector<int>& rooms) {
    // During the delay, small messages fill the room that the large one has left.
    Begin({.retry = MessageRetryPolicy{absl::Seconds(1), absl::Seconds(1)}});
    workers_.clear();
    done_ = 0;
    attempts_.clear();
    for (const int room : rooms) {
      StreamRequest request = testing::StreamOf(std::to_string(workers_.size()), room);
      request.lease = absl::Minutes(10);
      request.outstanding_bytes = kLimit;
      workers_.push_back({h_->OpenStream("sub", request)->stream});
    }
    h_->PublishData("top", {std::string(large_bytes, 'm')});
    h_->Publish("top", testing::Messages(kBacklog, std::string(kSmall, 'm')));
  }

  /// Each step lets a random worker finish a few messages. The large one fails `failures` times.
  void Work(std::mt19937& random, std::size_t failures, std::size_t done_min) {
    for (int step = 0; step < 5'000 && done_ < done_min; ++step) {
      Worker& worker = workers_[random() % workers_.size()];
      std::vector<DeliveredMessage> finished;
      for (DeliveredMessage& each : h_->Take(worker.stream)) {
        if (each.token.sequence == kLarge) attempts_.push_back(done_);
        if (each.token.sequence == kLarge && attempts_.size() <= failures) {
          h_->Nack("sub", {each});
        } else {
          worker.held.push_back(std::move(each));
        }
      }
      for (auto n = 1 + random() % 3; n > 0 && !worker.is_stuck; --n) {
        if (worker.held.size() <= worker.slow) break;
        finished.push_back(worker.held[worker.slow]);
        worker.held.erase(worker.held.begin() + static_cast<std::ptrdiff_t>(worker.slow));
      }
      done_ += finished.size();
      if (!finished.empty()) h_->Acknowledge("sub", finished);
      h_->RunFor(absl::Milliseconds(50));
    }
  }

  std::vector<Worker> workers_;
  std::size_t done_ = 0;
  std::vector<std::size_t> attempts_;  // for each attempt of the large message, `done_` at the time
};

TEST_F(LargeRetry, WaitsForOneClientToMakeRoomAndNotForTheBacklog) {
  for (unsigned seed = 0; seed < 24; ++seed) {
    std::mt19937 random(seed);
    std::vector<int> rooms(2 + seed % 3);
    for (int& room : rooms) room = random() % 2 == 0 ? 0 : 30;
    Start(seed % 2 == 0 ? kLimit * 3 / 4 : kLimit * 2, rooms);
    workers_.back().is_stuck = seed % 4 >= 2;
    Work(random, 1, kBacklog / 2);
    ASSERT_THAT(attempts_, SizeIs(2)) << seed;
    EXPECT_LT(attempts_[1] - attempts_[0], kBacklog / 3) << seed;
  }
}

TEST_F(LargeRetry, DoesNotStallClientsThatEachHoldASlowMessage) {
  std::mt19937 random(1);
  Start(kLimit * 2, {0, 0});
  for (Worker& each : workers_) each.slow = 1;
  Work(random, 1, kBacklog - 2);
  EXPECT_THAT(attempts_, SizeIs(1));
  EXPECT_GE(done_, kBacklog - 2);
}

TEST_F(LargeRetry, ThatAlwaysFailsLetsTheBacklogFinish) {
  std::mt19937 random(1);
  Start(kLimit * 3 / 4, {0, 0});
  Work(random, kBacklog, kBacklog);
  EXPECT_GT(attempts_.size(), 3u);
  EXPECT_EQ(done_, kBacklog);
}

TEST_F(Clients, AFrozenClientLeavesHalfOfTheBudgetAndItsSmallMessagesPass) {
  Begin({}, {.all_unwritten_bytes_max = 1'000'000});
  std::vector<ReceiverId> frozen(20);
  for (ReceiverId& each : frozen) each = Open("frozen");
  h_->Publish("top", testing::Messages(20, std::string(100'000, 'm')));
  std::erase_if(frozen, [this](ReceiverId each) { return h_->Take(each).empty(); });
  ASSERT_THAT(frozen, SizeIs(5));

  h_->MakeTopic("other");
  for (const char* name : {"healthy", "sibling"}) h_->MakeSubscription(name, "other");
  const ReceiverId healthy = Open("healthy", 0, "healthy");
  const ReceiverId sibling = Open("frozen", 0, "sibling");
  EXPECT_TRUE(h_->machine().IsShortOfStreamMemory(frozen[0]));
  EXPECT_FALSE(h_->machine().IsShortOfStreamMemory(healthy));
  h_->PublishData("other", {"small", std::string(2'000'000, 'm')});
  EXPECT_THAT(h_->Take(healthy), SizeIs(2));
  EXPECT_THAT(h_->Take(sibling), SizeIs(1));

  h_->machine().CloseStream(healthy);
  h_->Settle();
  h_->machine().StreamWritten(frozen[0], 100'000);
  h_->Settle();
  EXPECT_THAT(h_->Take(sibling), SizeIs(1)) << "the client's subscriptions take turns";
}

TEST_F(Clients, ARestoredLeaseOfAKeyLastsLongEnoughToReconnect) {
  struct Case {
    int lease, down, restarts, left;  // in seconds, apart from `restarts`
    bool is_time_virtual = false;
  };
  for (const Case& each : {Case{10, 3, 1, 30}, Case{100, 3, 1, 97}, Case{10, 310, 1, 30},
                           Case{10, 311, 1, 0}, Case{10, 20, 16, 0}, Case{10, 3, 1, 7, true}}) {
    Begin(OneAtATime(),
          {.pause_min = each.is_time_virtual ? absl::InfiniteDuration() : absl::Hours(1)});
    h_->PublishData("top", {"m"}, "key");
    h_->Modify("sub", h_->Pull("sub"), absl::Seconds(each.lease));
    for (int n = 0; n < each.restarts; ++n) {
      h_->Skip(absl::Seconds(each.down));
      h_->Restart();
    }
    int waited = 0;
    for (; waited < 200 && h_->Pull("sub").empty(); ++waited) h_->RunFor(absl::Seconds(1));
    EXPECT_EQ(waited, each.left) << each.lease << " " << each.down;
  }
}

}  // namespace
}  // namespace sluice::core::clients_test

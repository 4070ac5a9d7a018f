// SPDX-License-Identifier: Apache-2.0

// Tests over real sockets: which connection a request uses, and when connections are closed.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "dispatch/http_client.h"
#include "dispatch/round_robin_queue.h"
#include "dispatch/testing/http_client_fixture.h"

namespace sluice::dispatch::pool_test {
namespace {

class HttpClientPoolTest : public HttpClientTest {
 protected:
  void SendTo(const HttpTarget& target) {
    const HttpResult result = Send({.url = target.Url("/")});
    EXPECT_EQ(result.http_status, 200) << result.message;
  }
};

TEST_F(HttpClientPoolTest, EachOfManyDestinationsKeepsItsConnectionOnAnyNumberOfThreads) {
  std::vector<std::unique_ptr<HttpTarget>> targets(200);
  for (const std::size_t threads : {1, 3}) {
    client_ = nullptr;
    options_.threads = threads;
    targets.resize(targets.size() / threads);  // hosts are not spread evenly over the threads
    for (auto& target : targets) target = HttpTarget::Start();
    for (int round = 0; round < 3; ++round) {
      for (const auto& target : targets) SendTo(*target);
    }
    EXPECT_EQ(client().stats().connections_opened, targets.size());
  }
}

TEST_F(HttpClientPoolTest, AFullPoolClosesTheConnectionThatWasIdleLongest) {
  options_.pool.idle_connections_max = 2;
  const auto second = HttpTarget::Start();
  const auto third = HttpTarget::Start();
  for (const HttpTarget* other : {second.get(), third.get(), second.get()}) {
    SendTo(*target_);
    SendTo(*other);
  }
  EXPECT_EQ(target_->connection_count(), 1u);
  EXPECT_EQ(second->connection_count(), 2u);
}

TEST_F(HttpClientPoolTest, AConnectionIsNotReusedAfterTheIdleTime) {
  options_.pool.idle_time_max = kMoment;
  const auto slow = HttpTarget::Start();
  slow->SetDefault({.delay = kMoment});
  for (const HttpTarget* target : {target_.get(), slow.get(), target_.get()}) SendTo(*target);
  EXPECT_EQ(target_->connection_count(), 2u);
}

TEST_F(HttpClientPoolTest, AnOldConnectionFinishesItsRequestAndGetsNoOther) {
  options_.pool.age_max = kMoment;
  target_->Script({{.delay = kMoment}});
  SendTo(*target_);
  SendTo(*target_);
  EXPECT_EQ(target_->connection_count(), 2u);
}

TEST_F(HttpClientPoolTest, ConnectionsThatBreakWhenReusedCostTwoRequests) {
  for (const auto form : {ScriptedResponse::Form::kClose, ScriptedResponse::Form::kGarbage}) {
    const auto spoiling = HttpTarget::Start();
    std::atomic<std::uint64_t> used = 0;
    spoiling->SetHandler([&](const ReceivedRequest& request) {
      const bool is_reused = used.exchange(request.connection) == request.connection;
      return is_reused ? ScriptedResponse{.form = form} : ScriptedResponse{};
    });
    for (int i = 0; i < 2; ++i) {
      SendTo(*spoiling);
      EXPECT_THAT(Send({.url = spoiling->Url("/")}).message, testing::HasSubstr("reused"));
    }
    for (int i = 0; i < 10; ++i) SendTo(*spoiling);
  }
  for (int i = 0; i < 3; ++i) SendTo(*target_);
  EXPECT_EQ(target_->connection_count(), 1u);
}

TEST_F(HttpClientPoolTest, TheLimitAndStopApplyToAllThreadsTogether) {
  options_.threads = 3;
  options_.in_flight_max = 150;  // enough for one destination to spill over to the other threads
  target_->SetDefault({.form = ScriptedResponse::Form::kHang});
  for (std::size_t i = 0; i < options_.in_flight_max; ++i) Submit({.url = target_->Url("/")});
  const HttpResult refused = Send({.url = target_->Url("/")});
  EXPECT_THAT(refused.message, testing::HasSubstr("150 requests open"));
  EXPECT_TRUE(refused.is_local);
  ASSERT_TRUE(target_->WaitForRequests(options_.in_flight_max, kTestTimeout));
  client().Stop(absl::ZeroDuration());
  EXPECT_EQ(client().stats().abandoned, options_.in_flight_max);
  EXPECT_TRUE(target_->WaitForCancelled(options_.in_flight_max, kTestTimeout));
}

TEST(RoundRobinQueue, ABurstOfOneKeyDoesNotHoldUpTheOthers) {
  RoundRobinQueue<char> queue;
  for (const char item : {'a', 'b', 'c'}) queue.Push(1, item);
  for (const char item : {'X', 'Y'}) queue.Push(2, item);
  std::string order;
  while (!queue.empty()) order += queue.Pop();
  EXPECT_EQ(order, "aXbYc");
}

}  // namespace
}  // namespace sluice::dispatch::pool_test

// SPDX-License-Identifier: Apache-2.0
//
// Which messages are handled when, and how many at the same time.

#include <algorithm>
#include <atomic>
#include <latch>
#include <thread>

#include "consumer_fixture.h"
#include "net/testing/socket_client.h"
#include "sluice/consumer/future.h"

namespace sluice::consumer {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

class SchedulingTest : public testing::ConsumerTest {
 protected:
  void MakeOrdered() {
    ASSERT_TRUE(broker_->DeleteSubscription("worker").ok());
    pubsub::Subscription subscription;
    subscription.set_name("projects/local/subscriptions/worker");
    subscription.set_topic("projects/local/topics/orders");
    subscription.set_enable_message_ordering(true);
    ASSERT_TRUE(broker_->CreateSubscription(subscription).ok());
  }
  /// Publishes 1 to `count` for each key, in turn.
  void PublishInterleaved(int count) {
    for (int i = 1; i <= count; ++i) {
      for (const char* key : {"a", "b", "c"}) Publish(fmt::format("{}{}", key, i), key);
    }
  }
  std::vector<std::string> SeenOf(char key) {
    std::vector<std::string> seen = seen_.all();
    std::erase_if(seen, [key](const std::string& each) { return each[0] != key; });
    return seen;
  }
};

TEST_F(SchedulingTest, OneWorkerHandlesOneMessageAtATime) {
  std::atomic<int> running = 0;
  std::atomic<int> most = 0;
  consumer_->Handle("worker", [&](const std::string& /*data*/) {
    most = std::max(most.load(), ++running);
    std::this_thread::yield();
    --running;
  });
  ASSERT_TRUE(consumer_->Start().ok());
  for (int i = 0; i < 100; ++i) Publish("x");
  Settle();
  EXPECT_EQ(most, 1);
  ExpectMetric(Messages("acknowledged"), 100);
}

TEST_F(SchedulingTest, AsManyHandlersRunAsThereAreWorkers) {
  std::latch all(4);
  std::atomic<int> running = 0;
  std::atomic<int> most = 0;
  consumer_->Handle("worker",
                    [&](const std::string& data) {
                      most = std::max(most.load(), ++running);
                      if (data == "meet")
                        all.arrive_and_wait();  // ends only if four run at the same time
                      --running;
                    },
                    {.workers = 4});
  ASSERT_TRUE(consumer_->Start().ok());
  for (int i = 0; i < 4; ++i) Publish("meet");
  for (int i = 0; i < 20; ++i) Publish("x");
  Settle();
  EXPECT_EQ(most, 4);
}

TEST_F(SchedulingTest, KeysOfAnOrderedSubscriptionAreHandledInOrderAndBesideEachOther) {
  MakeOrdered();
  std::latch all(3);
  consumer_->Handle("worker",
                    [&](const std::string& data) {
                      if (data[1] == '1') all.arrive_and_wait();
                      seen_.Add(data);
                    },
                    {.workers = 4});
  PublishInterleaved(8);
  ASSERT_TRUE(consumer_->Start().ok());
  Settle();
  for (const char key : {'a', 'b', 'c'}) {
    const std::vector<std::string> seen = SeenOf(key);
    EXPECT_THAT(seen, SizeIs(8));
    EXPECT_TRUE(std::is_sorted(seen.begin(), seen.end()));
  }
}

TEST_F(SchedulingTest, MessagesBehindARetriedOneOfTheirKeyWaitForIt) {
  MakeOrdered();
  std::atomic<bool> has_failed = false;
  consumer_->Handle("worker", [&](const std::string& data) {
    seen_.Add(data);
    return data == "a2" && !has_failed.exchange(true) ? Retry() : Ack();
  });
  PublishInterleaved(4);
  ASSERT_TRUE(consumer_->Start().ok());
  Settle();
  EXPECT_THAT(SeenOf('a'), ElementsAre("a1", "a2", "a2", "a3", "a4"));
}

TEST_F(SchedulingTest, BatchClosesWhenItIsFullOrAfterItsWait) {
  consumer_->Handle(
      "worker",
      [this](const std::vector<std::string>& batch) { seen_.Add(std::to_string(batch.size())); },
      {.batch = 2, .batch_wait = absl::Seconds(4)});
  ASSERT_TRUE(consumer_->Start().ok());
  for (int i = 0; i < 3; ++i) Publish("x");
  Settle();
  EXPECT_THAT(seen_.all(), ElementsAre("2"));
  broker_->Advance(absl::Seconds(2));
  Settle();
  EXPECT_THAT(seen_.all(), ElementsAre("2"));
  broker_->Advance(absl::Seconds(3));
  Settle();
  EXPECT_THAT(seen_.all(), ElementsAre("2", "1"));
}

TEST_F(SchedulingTest, MessageOfABatchWithoutAnOutcomeIsRetried) {
  consumer_->Handle("worker",
                    [this](std::span<const Message> batch) {
                      for (const Message& each : batch) seen_.Add(each.data());
                      return std::vector<Outcome>{Ack()};
                    },
                    {.batch = 2, .batch_wait = absl::Seconds(1)});
  Publish("a");
  Publish("b");
  ASSERT_TRUE(consumer_->Start().ok());
  Settle();
  broker_->Advance(absl::Seconds(2));
  Settle();
  EXPECT_THAT(seen_.all(), ElementsAre("a", "b", "b"));
}

TEST_F(SchedulingTest, AtFirstOneMessageIsHeldForEachWorker) {
  std::latch started(2);
  std::latch release(1);
  std::atomic<int> calls = 0;
  consumer_->Handle("worker",
                    [&](const std::string& /*data*/) {
                      if (calls++ < 2) started.count_down();
                      release.wait();
                    },
                    {.workers = 2});
  for (int i = 0; i < 30; ++i) Publish("x");
  ASSERT_TRUE(consumer_->Start().ok());
  started.wait();
  EXPECT_THAT(broker_->Deliveries("worker"), SizeIs(2));
  release.count_down();
  Settle();
  EXPECT_THAT(broker_->Deliveries("worker"), SizeIs(30));
}

TEST_F(SchedulingTest, FastHandlersGetMessagesAheadUpToTheLimit) {
  std::latch release(1);
  consumer_->Handle("worker",
                    [&](const std::string& data) {
                      if (data == "slow") release.wait();
                    },
                    {.messages_max = 10});
  for (int i = 0; i < 30; ++i) Publish("fast");
  ASSERT_TRUE(consumer_->Start().ok());
  Settle();
  for (int i = 0; i < 30; ++i) Publish("slow");
  EXPECT_TRUE(net::testing::WaitUntil([&] { return broker_->Deliveries("worker").size() >= 40; }));
  EXPECT_THAT(broker_->Deliveries("worker"), SizeIs(40));
  release.count_down();
  Settle();
  EXPECT_THAT(broker_->Deliveries("worker"), SizeIs(60));
}

TEST_F(SchedulingTest, ARunOfOneKeyDoesNotKeepOtherWorkersIdle) {
  MakeOrdered();
  std::latch both(2);
  consumer_->Handle("worker",
                    [&](const std::string& data) {
                      if (data[1] == '0') both.arrive_and_wait();
                    },
                    {.workers = 2});
  for (const char* key : {"a", "b"}) {
    for (int i = 0; i < 10; ++i) Publish(fmt::format("{}{}", key, i), key);
  }
  ASSERT_TRUE(consumer_->Start().ok());
  Settle();
  ExpectMetric(Messages("acknowledged"), 20);
}

TEST_F(SchedulingTest, DelayedRetryKeepsTheOrderOfItsKeyAndNoOtherWaits) {
  MakeOrdered();
  consumer_->Handle("worker",
                    [&](const Message& message) {
                      seen_.Add(fmt::format("{} {}", message.data(), *message.attempt()));
                      return message.data() == "a1" ? RetryAfter(absl::Minutes(1)) : Ack();
                    },
                    {.workers = 8, .max_attempts = 5, .dead_letter = "dead", .topic = "orders"});
  PublishInterleaved(3);
  ASSERT_TRUE(consumer_->Start().ok());
  Settle();
  EXPECT_THAT(SeenOf('a'), ElementsAre("a1 1"));
  EXPECT_THAT(SeenOf('b'), ElementsAre("b1 1", "b2 1", "b3 1"));
  for (int i = 0; i < 4; ++i) {
    broker_->Advance(absl::Seconds(61));
    Settle();
  }
  EXPECT_THAT(SeenOf('a'), ElementsAre("a1 1", "a1 2", "a1 3", "a1 4", "a1 5", "a2 1", "a3 1"));
  EXPECT_THAT(DataOf("dead"), ElementsAre("a1"));
}

TEST_F(SchedulingTest, HandlerIsAskedToStopWhenItsLeaseExpires) {
  std::latch started(1);
  std::atomic<int> calls = 0;
  consumer_->Handle("worker", [&](const Message& message) {
    if (calls++ > 0) return Ack();
    std::latch stopped(1);
    const std::stop_callback on_stop(message.stop(), [&] { stopped.count_down(); });
    started.count_down();
    stopped.wait();
    return Retry();
  });
  ASSERT_TRUE(consumer_->Start().ok());
  Publish("slow");
  started.wait();
  broker_->Advance(absl::Minutes(61));
  Settle();
  EXPECT_EQ(calls, 2);
  ExpectMetric(Problems("lease_expired"), 1);
}

TEST_F(SchedulingTest, MessageOfAHandlerThatTakesTooLongIsReturned) {
  std::latch stopped(1);
  std::atomic<int> calls = 0;
  consumer_->Handle("worker",
                    [&](const Message& message) {
                      seen_.Add(message.data());
                      if (calls++ > 0) return Ack();
                      const std::stop_callback on_stop(message.stop(),
                                                       [&] { stopped.count_down(); });
                      stopped.wait();
                      return Ack();  // too late
                    },
                    {.timeout = absl::Seconds(30), .backoff = absl::Minutes(1)});
  ASSERT_TRUE(consumer_->Start().ok());
  Publish("slow");
  EXPECT_TRUE(net::testing::WaitUntil([&] { return calls > 0; }));
  broker_->Advance(absl::Seconds(31));
  Settle();
  EXPECT_THAT(seen_.all(), ElementsAre("slow"));
  EXPECT_THAT(log_.all(), ElementsAre(::testing::EndsWith("timed out after 30s; retrying in 1m")));
  broker_->Advance(absl::Minutes(1));
  Settle();
  EXPECT_THAT(seen_.all(), ElementsAre("slow", "slow"));
  ExpectMetric(Problems("timeout"), 1);
  ExpectMetric(Messages("acknowledged"), 1);
}

TEST_F(SchedulingTest, PausedSubscriptionLeavesItsMessagesToOthers) {
  consumer_->Handle("worker", [this](const std::string& data) { seen_.Add(data); });
  ASSERT_TRUE(consumer_->Start().ok());
  ASSERT_TRUE(consumer_->Pause("worker").ok());
  EXPECT_TRUE(absl::IsNotFound(consumer_->Pause("other")));
  Publish("a");
  Settle();
  EXPECT_THAT(seen_.all(), IsEmpty());
  ASSERT_TRUE(consumer_->Resume("worker").ok());
  Settle();
  EXPECT_THAT(seen_.all(), ElementsAre("a"));
}

TEST_F(SchedulingTest, CoroutineKeepsItsWorkerButNoThreadWhileItWaits) {
  std::vector<Promise<int>> waiting(3);
  std::atomic<std::size_t> started = 0;
  consumer_->Handle("worker",
                    [&](const std::string data) -> Task<Outcome> {
                      const int value = co_await waiting[started++].future();
                      seen_.Add(fmt::format("{} {}", data, value));
                      co_return Ack();
                    },
                    {.workers = 3});
  ASSERT_TRUE(consumer_->Start().ok());
  for (const char* data : {"a", "b", "c"}) Publish(data);
  EXPECT_TRUE(net::testing::WaitUntil([&] { return started >= 3; }));
  EXPECT_THAT(seen_.all(), IsEmpty());
  for (Promise<int>& each : waiting) each.Set(7);
  Settle();
  EXPECT_THAT(seen_.all(), ::testing::UnorderedElementsAre("a 7", "b 7", "c 7"));
  ExpectMetric(Messages("acknowledged"), 3);
}

TEST_F(SchedulingTest, APauseHoldsBackRetriesButNotNewMessages) {
  MakeOrdered();
  const auto breaker = std::make_shared<env::CircuitBreaker>();
  ASSERT_TRUE(breaker->Pause("down", broker_->timers().Now()));
  consumer_->Handle("worker",
                    [&](const std::string& data) {
                      seen_.Add(data);
                      return data == "new" || !breaker->IsPaused(broker_->timers().Now()) ? Ack()
                                                                                          : Retry();
                    },
                    {.circuit_breaker = breaker});
  ASSERT_TRUE(consumer_->Start().ok());
  Publish("first", "key");
  Publish("second", "key");
  Publish("new", "other");
  EXPECT_TRUE(net::testing::WaitUntil([&] {
    Settle();
    broker_->Advance(absl::Milliseconds(10));
    return seen_.all().size() >= 4;
  }));
  EXPECT_THAT(seen_.all(), ElementsAre("first", "new", "first", "second"));
}

}  // namespace
}  // namespace sluice::consumer

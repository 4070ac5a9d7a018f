// SPDX-License-Identifier: Apache-2.0
//
// Start, stop, and errors of whole subscriptions.

#include <atomic>
#include <latch>

#include "consumer_fixture.h"
#include "net/testing/socket_client.h"

namespace sluice::consumer {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

using LifecycleTest = testing::ConsumerTest;

TEST_F(LifecycleTest, NothingIsWrittenUnlessAllSettingsAreValid) {
  const auto handler = [](const std::string& /*data*/) {};
  consumer_->Handle("first", handler, {.topic = "made"});
  consumer_->Handle("second", handler, {.max_attempts = 4, .dead_letter = "dead"});
  const Status status = consumer_->Start();
  EXPECT_TRUE(absl::IsInvalidArgument(status));
  EXPECT_THAT(std::string(sluice::Message(status)),
              HasSubstr("projects/local/subscriptions/second: max_attempts is 4"));
  EXPECT_TRUE(absl::IsNotFound(broker_->GetTopic("projects/local/topics/made").status()));
}

TEST_F(LifecycleTest, EmptyAndInvalidNamesAreRefused) {
  for (const char* name : {"", "a", "1orders", "orders eu", "goog-orders", "projects/p/topics/t"}) {
    Consumer consumer(broker_);
    consumer.Handle(name, [](const std::string& /*data*/) {});
    EXPECT_TRUE(absl::IsInvalidArgument(consumer.Start())) << name;
  }
}

TEST_F(LifecycleTest, HooksRunInTheirOrderAndTheFirstErrorEndsTheStart) {
  const auto hook = [this](const char* name, Status status = {}) {
    return [this, name, status] {
      seen_.Add(name);
      return status;
    };
  };
  MakeConsumer({.before_start = hook("before start"),
                .after_start = hook("after start"),
                .before_stop = hook("before stop", Internal("logged")),
                .after_stop = hook("after stop")});
  consumer_->Handle("worker", [this](const std::string& data) { seen_.Add(data); });
  ASSERT_TRUE(consumer_->Start().ok());
  EXPECT_EQ(consumer_->state(), Consumer::State::kRunning);
  Publish("a");
  Settle();
  consumer_->Stop();
  EXPECT_TRUE(consumer_->Wait().ok());
  EXPECT_EQ(consumer_->state(), Consumer::State::kStopped);
  EXPECT_THAT(seen_.all(),
              ElementsAre("before start", "after start", "a", "before stop", "after stop"));
  EXPECT_THAT(log_.all(), ElementsAre("logged"));

  MakeConsumer({.before_start = [] { return Internal("no database"); }});
  consumer_->Handle("missing", [](const std::string& /*data*/) {}, {.topic = "made"});
  EXPECT_TRUE(absl::IsInternal(consumer_->Start()));
  EXPECT_TRUE(absl::IsInternal(consumer_->Wait()));
  EXPECT_TRUE(absl::IsNotFound(broker_->GetTopic("projects/local/topics/made").status()));
}

TEST_F(LifecycleTest, StopHandlesWhatIsHeldAndTakesNothingMore) {
  std::latch release(1);
  consumer_->Handle("worker",
                    [&](const std::string& data) {
                      if (data == "fast") return;
                      release.wait();
                      seen_.Add(data);
                    },
                    {.messages_max = 3});
  for (int i = 0; i < 20; ++i) Publish("fast");
  ASSERT_TRUE(consumer_->Start().ok());
  Settle();
  for (const char* data : {"a", "b", "c"}) Publish(data);
  EXPECT_TRUE(net::testing::WaitUntil([&] { return broker_->Deliveries("worker").size() >= 23; }));
  consumer_->Stop();
  EXPECT_TRUE(
      net::testing::WaitUntil([&] { return consumer_->state() == Consumer::State::kStopping; }));
  release.count_down();
  ASSERT_TRUE(consumer_->Wait().ok());
  Publish("d");
  Settle();
  EXPECT_THAT(seen_.all(), ElementsAre("a", "b", "c"));
  ExpectMetric(Messages("returned"), 0);
}

TEST_F(LifecycleTest, InOvertimeAHandlerCanStillAcknowledge) {
  std::latch started(1);
  std::latch drained(1);
  MakeConsumer({.drain = absl::Milliseconds(1),
                .after_drain =
                    [&] {
                      drained.count_down();
                      return absl::OkStatus();
                    },
                .overtime = absl::Hours(1)});
  consumer_->Handle("worker", [&](const Message& message) {
    started.count_down();
    drained.wait();
    EXPECT_FALSE(message.stop().stop_requested());
  });
  ASSERT_TRUE(consumer_->Start().ok());
  Publish("a");
  started.wait();
  consumer_->Stop();
  EXPECT_TRUE(consumer_->Wait().ok());
  EXPECT_EQ(broker_->Deliveries("worker").back().state, LocalDelivery::State::kAcknowledged);
}

TEST_F(LifecycleTest, AfterTheDrainLimitHandlersAreAskedToStopAndTheirMessagesReturn) {
  std::latch started(1);
  MakeConsumer({.drain = absl::Milliseconds(50)});
  consumer_->Handle("worker", [&](const Message& message) {
    std::latch stopped(1);
    const std::stop_callback on_stop(message.stop(), [&] { stopped.count_down(); });
    started.count_down();
    stopped.wait();
  });
  ASSERT_TRUE(consumer_->Start().ok());
  Publish("a");
  started.wait();
  consumer_->Stop();
  EXPECT_TRUE(consumer_->Wait().ok());
  EXPECT_EQ(broker_->Deliveries("worker").back().state, LocalDelivery::State::kReturned);
}

TEST_F(LifecycleTest, DeletedSubscriptionStopsTheConsumerWithAnError) {
  consumer_->Handle("worker", [](const std::string& /*data*/) {});
  ASSERT_TRUE(consumer_->Start().ok());
  ASSERT_TRUE(broker_->DeleteSubscription("worker").ok());
  EXPECT_TRUE(absl::IsNotFound(consumer_->Wait()));
  EXPECT_EQ(consumer_->state(), Consumer::State::kFailed);
}

TEST_F(LifecycleTest, MissingSubscriptionIsRefusedAndNothingIsCreated) {
  consumer_->Handle("missing", [](const std::string& /*data*/) {});
  EXPECT_TRUE(absl::IsNotFound(consumer_->Start()));
  EXPECT_TRUE(
      absl::IsNotFound(broker_->GetSubscription("projects/local/subscriptions/missing").status()));
}

}  // namespace
}  // namespace sluice::consumer

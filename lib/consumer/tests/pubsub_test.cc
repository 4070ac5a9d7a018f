// SPDX-License-Identifier: Apache-2.0

// The connection to a service on a loopback port.

#include "sluice/consumer/pubsub.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <future>
#include <iterator>
#include <mutex>

#include "net/testing/test_server.h"
#include "sluice/consumer/local_broker.h"
#include "sluice/consumer/publisher.h"
#include "strict_service.h"

namespace sluice::consumer {
namespace {

using net::testing::TestCall;

constexpr const char* kTopic = "projects/p/topics/orders";
constexpr const char* kSubscription = "projects/p/subscriptions/worker";

std::shared_ptr<Broker> BrokerAt(const std::string& address) {
  return PubSub({.project = "p", .service = {.host_port = address}});
}

class PubSubTest : public ::testing::Test {
 protected:
  std::shared_ptr<Broker> Start() {
    server.Start();
    return BrokerAt(fmt::format("127.0.0.1:{}", server.port()));
  }
  static StatusOr<pubsub::PublishResponse> Publish(Broker& broker) {
    pubsub::PublishRequest request;
    request.set_topic(kTopic);
    request.add_messages()->set_data("text");
    std::promise<StatusOr<pubsub::PublishResponse>> published;
    broker.Publish(request, absl::Seconds(20),
                   [&published](auto result) { published.set_value(std::move(result)); });
    return published.get_future().get();
  }

  net::testing::TestServer server;
};

TEST_F(PubSubTest, TheFirstCallConnects) {
  server.Add("/google.pubsub.v1.Publisher/Publish", [](TestCall& call) { call.Reply(""); });
  const std::shared_ptr<Broker> broker = Start();
  EXPECT_EQ(broker->project(), "p");
  EXPECT_EQ(Publish(*broker).status(), absl::OkStatus());
}

TEST_F(PubSubTest, EachCallReportsWhyTheBrokerCannotConnect) {
  PubSubOptions options = {.project = "p", .service = {.host_port = "127.0.0.1:1"}};
  options.service.is_tls = true;
  options.service.key_file = "no-such-key.json";
  const std::shared_ptr<Broker> broker = PubSub(options);
  const Status cause = broker->Connect();
  ASSERT_FALSE(cause.ok());
  EXPECT_EQ(broker->GetTopic(kTopic).status(), cause);
  EXPECT_EQ(Publish(*broker).status(), cause);
  const std::unique_ptr<Receiver> receiver = broker->Receive({.subscription = kSubscription});
  EXPECT_EQ(receiver->status(), cause);
  EXPECT_EQ(receiver->Close(absl::InfiniteDuration()), 0U);
}

TEST_F(PubSubTest, TransientFailuresOfBlockingCallsAreRetried) {
  std::atomic<int> calls = 0;
  server.Add("/google.pubsub.v1.Publisher/GetTopic", [&](TestCall& call) {
    pubsub::GetTopicRequest request;
    EXPECT_TRUE(request.ParseFromString(call.request()));
    if (++calls < 3) return call.Fail({absl::StatusCode::kUnavailable, "not now"});
    pubsub::Topic topic;
    topic.set_name(request.topic());
    call.Reply(topic.SerializeAsString());
  });
  const std::shared_ptr<Broker> broker = Start();
  ASSERT_TRUE(broker->Connect().ok());
  ASSERT_TRUE(broker->Connect().ok()) << "a second call does nothing";
  const StatusOr<pubsub::Topic> topic = broker->GetTopic(kTopic);
  ASSERT_TRUE(topic.ok()) << topic.status();
  EXPECT_EQ(topic->name(), kTopic);
  EXPECT_EQ(calls, 3);
}

TEST_F(PubSubTest, OtherFailuresAreReturned) {
  std::atomic<int> calls = 0;
  server.Add("/google.pubsub.v1.Subscriber/GetSubscription", [&](TestCall& call) {
    ++calls;
    call.Fail({absl::StatusCode::kNotFound, "no such subscription"});
  });
  const std::shared_ptr<Broker> broker = Start();
  ASSERT_TRUE(broker->Connect().ok());
  EXPECT_EQ(broker->GetSubscription(kSubscription).status(), NotFound("no such subscription"));
  EXPECT_EQ(calls, 1);
}

TEST_F(PubSubTest, APublishIsSentOnce) {
  std::atomic<int> calls = 0;
  server.Add("/google.pubsub.v1.Publisher/Publish", [&](TestCall& call) {
    if (++calls == 1) return call.Fail({absl::StatusCode::kUnavailable, "not now"});
    pubsub::PublishResponse response;
    response.add_message_ids("17");
    call.Reply(response.SerializeAsString());
  });
  const std::shared_ptr<Broker> broker = Start();
  ASSERT_TRUE(broker->Connect().ok());
  EXPECT_TRUE(absl::IsUnavailable(Publish(*broker).status()));
  const StatusOr<pubsub::PublishResponse> published = Publish(*broker);
  ASSERT_TRUE(published.ok()) << published.status();
  EXPECT_THAT(published->message_ids(), ::testing::ElementsAre("17"));
}

TEST_F(PubSubTest, TheLastCallbackMayDestroyTheBroker) {
  server.Add("/google.pubsub.v1.Publisher/Publish", [&](TestCall& call) { call.Reply(""); });
  std::shared_ptr<Broker> broker = Start();
  ASSERT_TRUE(broker->Connect().ok());
  std::promise<void> destroyed;
  pubsub::PublishRequest request;
  request.set_topic(kTopic);
  Broker& used = *broker;
  used.Publish(request, absl::Seconds(20), [&](const auto& /*result*/) {
    broker.reset();
    destroyed.set_value();
  });
  destroyed.get_future().wait();
  EXPECT_EQ(broker, nullptr);
}

TEST_F(PubSubTest, APublishersDestructorSendsRetriesAndWarnsOnlyOfFailures) {
  std::atomic<int> calls = 0;
  server.Add("/google.pubsub.v1.Publisher/Publish", [&](TestCall& call) {
    if (++calls == 1) return call.Fail({absl::StatusCode::kUnavailable, "not now"});
    if (calls == 3) return call.Fail({absl::StatusCode::kNotFound, "no such topic"});
    pubsub::PublishResponse response;
    response.add_message_ids("17");
    call.Reply(response.SerializeAsString());
  });
  const std::shared_ptr<Broker> broker = Start();
  for (const bool fails : {false, true}) {
    ::testing::internal::CaptureStderr();
    auto id = Publisher(broker, {.wait = absl::Hours(1)}).Publish("orders", "text");
    EXPECT_THAT(::testing::internal::GetCapturedStderr(),
                ::testing::MatchesRegex(fails ? ".* 1 unconfirmed message .*" : ""));
    EXPECT_EQ(std::move(id).Get().status().code(),
              fails ? absl::StatusCode::kNotFound : absl::StatusCode::kOk);
  }
}

TEST_F(PubSubTest, APublishersDestructorSendsNothingOnAThreadOfItsBroker) {
  server.Add("/google.pubsub.v1.Publisher/Publish", [](TestCall& call) { call.Reply(""); });
  const auto local = std::make_shared<LocalBroker>();
  ASSERT_TRUE(local->Subscribe("worker", "orders").ok());
  for (const std::shared_ptr<Broker>& broker : {Start(), std::shared_ptr<Broker>(local)}) {
    for (const bool is_timer : {false, true}) {
      const auto ended = std::make_shared<std::promise<Status>>();
      const auto publish = [&used = broker, ended](const auto&... /*result*/) {
        EXPECT_FALSE(used->CanCallerWait());
        auto id = Publisher(used, {.wait = absl::Hours(1)}).Publish("orders", "text");
        ended->set_value(std::move(id).Get().status());
      };
      if (is_timer) {
        broker->timers().At(broker->timers().Now(), publish);
      } else {
        pubsub::PublishRequest request;
        request.set_topic(kTopic);
        broker->Publish(request, absl::Seconds(20), publish);
      }
      EXPECT_TRUE(absl::IsUnavailable(ended->get_future().get()));
    }
  }
  EXPECT_THAT(local->Messages("orders"), ::testing::IsEmpty());
  auto id = Publisher(local, {.wait = absl::Hours(1)}).Publish("orders", "text");
  EXPECT_EQ(std::move(id).Get().status(), absl::OkStatus()) << "on another thread";
}

TEST(PubSubReceiver, MessagesAreTakenAndSettled) {
  const gcp::StrictService service({.messages = 3});
  const std::shared_ptr<Broker> broker = BrokerAt(service.address());
  ASSERT_TRUE(broker->Connect().ok());
  std::mutex mutex;
  std::condition_variable changed;
  const std::unique_ptr<Receiver> receiver =
      broker->Receive({.subscription = kSubscription, .on_change = [&] {
                         const std::lock_guard lock(mutex);
                         changed.notify_all();
                       }});
  std::vector<Delivery> taken;
  std::unique_lock lock(mutex);
  changed.wait(lock, [&] {
    for (std::vector<Delivery> next = receiver->Take(2); !next.empty(); next = receiver->Take(2)) {
      EXPECT_LE(next.size(), 2U);
      std::ranges::move(next, std::back_inserter(taken));
    }
    return taken.size() == 3;
  });
  lock.unlock();
  EXPECT_EQ(taken[2].message.message_id(), "3");
  EXPECT_EQ(receiver->properties(), SubscriptionProperties());
  EXPECT_EQ(receiver->status(), Status());
  std::promise<Status> acknowledged;
  std::promise<Status> returned;
  receiver->Acknowledge(taken[0].lease, [&](Status status) { acknowledged.set_value(status); });
  receiver->Return(taken[1].lease, absl::ZeroDuration(),
                   [&](Status status) { returned.set_value(status); });
  EXPECT_EQ(acknowledged.get_future().get(), Status());
  EXPECT_EQ(returned.get_future().get(), Status());
  EXPECT_EQ(receiver->Close(absl::Seconds(60)), 0U);
  EXPECT_EQ(service.seen().acknowledged, 1);
  EXPECT_EQ(service.seen().returned, 2) << "one of them by Close";
}

}  // namespace
}  // namespace sluice::consumer

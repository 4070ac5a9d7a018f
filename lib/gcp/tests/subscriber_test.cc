// SPDX-License-Identifier: Apache-2.0
//
// Runs the subscriber against a service in this process, whose streams can break.

#include "sluice/gcp/subscriber.h"

#include <gmock/gmock.h>
#include <google/pubsub/v1/pubsub.grpc.pb.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <chrono>
#include <condition_variable>
#include <deque>
#include <future>
#include <mutex>
#include <set>
#include <thread>

namespace sluice::gcp::subscriber_test {
namespace {

namespace pubsub = google::pubsub::v1;
using testing::ElementsAre;
constexpr const char* kSubscription = "projects/p/subscriptions/s";

/// A service with one subscription, which delivers its messages to one stream at a time.
class Service : public pubsub::Subscriber::Service {
 public:
  grpc::Status StreamingPull(
      grpc::ServerContext* context,
      grpc::ServerReaderWriter<pubsub::StreamingPullResponse, pubsub::StreamingPullRequest>* stream)
      override {
    pubsub::StreamingPullRequest request;
    if (!stream->Read(&request)) return grpc::Status::CANCELLED;
    std::unique_lock lock(mutex);
    requests.push_back(request);
    changed.notify_all();
    if (!refusal.ok()) return refusal;
    if (is_only_listening) return Listen(stream, &lock);
    pubsub::StreamingPullResponse hello;
    hello.mutable_subscription_properties()->set_exactly_once_delivery_enabled(true);
    stream->Write(hello);
    while (!context->IsCancelled() && !is_ending) {
      if (to_deliver.empty()) {
        changed.wait_for(lock, std::chrono::milliseconds(10));
        continue;
      }
      pubsub::StreamingPullResponse response;
      while (!to_deliver.empty()) {
        *response.add_received_messages() = to_deliver.front();
        to_deliver.pop_front();
      }
      stream->Write(response);
    }
    is_ending = false;
    return {grpc::StatusCode::UNAVAILABLE, "the stream is old"};
  }

  template <typename Stream>
  grpc::Status Listen(Stream* stream, std::unique_lock<std::mutex>* lock) {
    pubsub::StreamingPullRequest request;
    lock->unlock();
    while (stream->Read(&request)) {
      const std::lock_guard counting(mutex);
      heartbeats += request.ByteSizeLong() == 0 ? 1 : 0;
      changed.notify_all();
    }
    return {grpc::StatusCode::UNAVAILABLE, "the stream is old"};
  }

  grpc::Status Acknowledge(grpc::ServerContext*, const pubsub::AcknowledgeRequest* request,
                           google::protobuf::Empty*) override {
    const std::lock_guard lock(mutex);
    acknowledged.insert(request->ack_ids().begin(), request->ack_ids().end());
    changed.notify_all();
    return grpc::Status::OK;
  }

  grpc::Status ModifyAckDeadline(grpc::ServerContext*,
                                 const pubsub::ModifyAckDeadlineRequest* request,
                                 google::protobuf::Empty*) override {
    const std::lock_guard lock(mutex);
    auto& ids = request->ack_deadline_seconds() == 0 ? returned : extended;
    ids.insert(request->ack_ids().begin(), request->ack_ids().end());
    changed.notify_all();
    return grpc::Status::OK;
  }

  void Deliver(const std::string& id, const std::string& data = "{}") {
    const std::lock_guard lock(mutex);
    pubsub::ReceivedMessage& message = to_deliver.emplace_back();
    message.set_ack_id(fmt::format("ack-{}-{}", id, ++deliveries));
    message.mutable_message()->set_message_id(id);
    message.mutable_message()->set_data(data);
    changed.notify_all();
  }
  /// Waits for `condition`, which may read the state of the service.
  template <typename Condition>
  void Await(Condition condition) {
    std::unique_lock lock(mutex);
    changed.wait(lock, condition);
  }

  std::mutex mutex;  // guards the rest
  std::condition_variable changed;
  std::deque<pubsub::ReceivedMessage> to_deliver;
  int deliveries = 0;
  bool is_ending = false;
  bool is_only_listening = false;
  int heartbeats = 0;
  grpc::Status refusal;
  std::vector<pubsub::StreamingPullRequest> requests;
  std::set<std::string> acknowledged, returned, extended;
};

class SubscriberTest : public testing::Test {
 protected:
  SubscriberTest() {
    grpc::ServerBuilder builder;
    int port = 0;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
    builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, 100);  // as Google's service
    builder.RegisterService(&service);
    server_ = builder.BuildAndStart();
    pool_ = *ChannelPool::Make({.target = fmt::format("127.0.0.1:{}", port), .credentials = {}}, 1);
  }
  ~SubscriberTest() override {
    subscriber.reset();
    server_->Shutdown();
  }

  void Open(SubscriberSettings settings = {}) {
    settings.subscription = kSubscription;
    subscriber = std::make_unique<Subscriber>(pool_, std::move(settings));
  }
  Delivery Next() {
    auto next = subscriber->Next(absl::Seconds(60));
    EXPECT_TRUE(next.ok() && next->has_value()) << next.status();
    return **std::move(next);
  }

  Service service;
  std::unique_ptr<Subscriber> subscriber;

 private:
  std::unique_ptr<grpc::Server> server_;
  std::shared_ptr<ChannelPool> pool_;
};

TEST_F(SubscriberTest, AMessageArrivesAndItsAcknowledgementIsConfirmed) {
  Open({.subscription = {}, .lease = absl::Seconds(20), .messages_max = 7, .bytes_max = 1000});
  service.Deliver("1", "{\"a\":1}");
  const Delivery delivery = Next();
  EXPECT_EQ(delivery.message.data(), "{\"a\":1}");
  EXPECT_EQ(subscriber->is_exactly_once(), true);
  const pubsub::StreamingPullRequest& request = service.requests.at(0);
  EXPECT_EQ(request.subscription(), kSubscription);
  EXPECT_EQ(request.stream_ack_deadline_seconds(), 20);
  EXPECT_EQ(request.max_outstanding_messages(), 7);
  EXPECT_EQ(request.max_outstanding_bytes(), 1000);
  std::promise<Status> settled;
  subscriber->Acknowledge(delivery.lease,
                          [&](Status status) { settled.set_value(std::move(status)); });
  EXPECT_EQ(settled.get_future().get(), Status());
  EXPECT_THAT(service.acknowledged, ElementsAre("ack-1-1"));
}

TEST_F(SubscriberTest, ReopensABrokenStreamWithoutDuplicates) {
  Open();
  service.Deliver("1");
  const Delivery one = Next();
  {
    const std::lock_guard lock(service.mutex);
    service.is_ending = true;
  }
  service.Await([this] { return service.requests.size() == 2; });
  EXPECT_EQ(service.requests[0].client_id(), service.requests[1].client_id());
  service.Deliver("1");
  service.Deliver("2");
  EXPECT_EQ(Next().message.message_id(), "2");
  subscriber->Acknowledge(one.lease, [](const Status&) {});
  service.Await([this] { return service.acknowledged.contains("ack-1-2"); });
}

TEST_F(SubscriberTest, StopReturnsWaitingMessagesAndCloseTheRest) {
  Open();
  for (const char* id : {"1", "2", "3"}) service.Deliver(id);
  const Delivery one = Next();
  const Delivery two = Next();
  subscriber->Stop();
  service.Await([this] { return service.returned.contains("ack-3-3"); });
  std::promise<Status> settled;
  subscriber->Acknowledge(one.lease, [&](Status s) { settled.set_value(std::move(s)); });
  EXPECT_EQ(settled.get_future().get(), Status()) << "after a stop what was taken can be settled";
  EXPECT_EQ(subscriber->Close(absl::Seconds(60)), 0);
  EXPECT_THAT(service.returned, ElementsAre("ack-2-2", "ack-3-3"));
  EXPECT_THAT(service.acknowledged, ElementsAre("ack-1-1"));
}

TEST_F(SubscriberTest, AcknowledgingAfterCloseReturnsAnError) {
  Open();
  service.Deliver("1");
  const Delivery one = Next();
  subscriber->Acknowledge(one.lease, nullptr);
  service.Await([this] { return !service.acknowledged.empty(); });
  subscriber->Close(absl::Seconds(60));
  Status late;
  subscriber->Acknowledge(one.lease, [&late](Status status) { late = std::move(status); });
  EXPECT_TRUE(absl::IsFailedPrecondition(late)) << late;
  subscriber->Return(one.lease);
}

TEST_F(SubscriberTest, AnInfiniteTimeoutWaits) {
  Open();
  std::thread later([this] { service.Deliver("1"); });
  EXPECT_TRUE((*subscriber->Next(absl::InfiniteDuration())).has_value());
  later.join();
}

TEST_F(SubscriberTest, AnIdleStreamSendsHeartbeats) {
  service.is_only_listening = true;
  Open({.subscription = {}, .heartbeat = absl::Milliseconds(5)});
  service.Await([this] { return service.heartbeats >= 3; });
  EXPECT_EQ(service.requests.size(), 1U) << "all on one stream";
}

TEST_F(SubscriberTest, ReadingPausesAtTheLimit) {
  Open({.subscription = {}, .messages_max = 2});
  service.Deliver("1");
  service.Deliver("2");  // this service ignores the limit
  const Delivery one = Next();
  Next();
  service.Deliver("3");
  EXPECT_EQ(*subscriber->Next(absl::Milliseconds(50)), std::nullopt);
  subscriber->Acknowledge(one.lease, [](const Status&) {});
  EXPECT_EQ(Next().message.message_id(), "3");
}

TEST_F(SubscriberTest, AMissingSubscriptionIsAPermanentError) {
  service.refusal = {grpc::StatusCode::NOT_FOUND, "no such subscription"};
  Open();
  const Status status = subscriber->Next(absl::Seconds(60)).status();
  EXPECT_TRUE(absl::IsNotFound(status));
  EXPECT_THAT(std::string(Message(status)), testing::HasSubstr(kSubscription));
}

TEST_F(SubscriberTest, AnUnavailableServiceIsRetriedAndEachCauseIsReportedOnce) {
  service.refusal = {grpc::StatusCode::UNAVAILABLE, "not now"};
  std::vector<std::string> warnings;
  Open({.subscription = {}, .warn = [&](std::string_view line) { warnings.emplace_back(line); }});
  // Answers the streams that follow the first `count` with `next`.
  const auto change_after = [this](std::size_t count, const grpc::Status& next) {
    service.Await([&] { return service.requests.size() >= count; });
    const std::lock_guard lock(service.mutex);
    service.refusal = next;
    return service.requests.size();
  };
  const std::size_t refused = change_after(3, {grpc::StatusCode::UNAVAILABLE, "overloaded"});
  change_after(refused + 1, grpc::Status::OK);
  service.Deliver("1");
  EXPECT_EQ(Next().message.message_id(), "1");
  EXPECT_THAT(warnings,
              ElementsAre(testing::HasSubstr("not now"), testing::HasSubstr("overloaded")));
}

TEST_F(SubscriberTest, CloseIsBoundedAndCountsUnconfirmedAcknowledgements) {
  Open();
  service.Deliver("1");
  const Delivery one = Next();
  std::promise<Status> settled;
  const std::unique_lock held(service.mutex);  // prevents all responses
  subscriber->Acknowledge(one.lease, [&](Status s) { settled.set_value(std::move(s)); });
  EXPECT_EQ(subscriber->Close(absl::Milliseconds(50)), 1);
  EXPECT_TRUE(absl::IsUnavailable(settled.get_future().get()));
}

}  // namespace
}  // namespace sluice::gcp::subscriber_test

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Pub/Sub over gRPC with an engine on real files, for the client library of gRPC C++.

#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "engine/testing/real_engine_testing.h"
#include "env/executor.h"
#include "front/pubsub/grpc.h"
#include "front/pubsub/methods.h"
#include "google/pubsub/v1/pubsub.grpc.pb.h"
#include "net/testing/test_server.h"
#include "sluice/env/mutex.h"

namespace sluice::front::testing {

/// Tells how calls ended. Threading: thread-safe.
class CallLog final : public CallObserver {
 public:
  std::uint64_t Started(const Method& method) override {
    const env::MutexLock lock(mutex_);
    ++started_[method.name];
    changed_.NotifyAll();
    return 0;
  }
  void Finished(const Method& method, std::uint64_t /*started*/, absl::StatusCode code) override {
    const env::MutexLock lock(mutex_);
    ended_[method.name] = code;
    changed_.NotifyAll();
  }

  void WaitForStart(const Method& method) {
    const env::MutexLock lock(mutex_);
    EXPECT_TRUE(changed_.WaitFor(
        mutex_, absl::FromChrono(engine::kWaitMax),
        [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return started_[method.name] > 0; }));
  }
  /// Waits until a call of the method has ended.
  absl::StatusCode WaitForEnd(const Method& method) {
    const env::MutexLock lock(mutex_);
    EXPECT_TRUE(changed_.WaitFor(
        mutex_, absl::FromChrono(engine::kWaitMax),
        [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return ended_.contains(method.name); }));
    return ended_[method.name];
  }

 private:
  env::Mutex mutex_;
  env::CondVar changed_;
  std::map<std::string_view, int> started_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string_view, absl::StatusCode> ended_ ABSL_GUARDED_BY(mutex_);
};

/// So that a call which hangs fails its test.
inline void SetDeadline(grpc::ClientContext* context) {
  context->set_deadline(std::chrono::system_clock::now() + engine::kWaitMax);
}

class PubsubGrpcTest : public engine::RealEngineFixture {
 protected:
  PubsubGrpcTest() { options_.flush_interval = absl::Milliseconds(1); }

  void SetUp() override {
    engine_ = Open(root_ + "/data");
    ASSERT_NE(engine_, nullptr);
    services_ = std::make_unique<PubsubServices>(
        PubsubDependencies{engine_.get(), &clock_, &worker_, nullptr, &log_, &ack_ids_, {}});
    AddPubsub(services_.get(), server_.methods());
    server_.Start();
    const auto channel = grpc::CreateChannel(fmt::format("127.0.0.1:{}", server_.port()),
                                             grpc::InsecureChannelCredentials());
    publisher_ = pubsub::Publisher::NewStub(channel);
    subscriber_ = pubsub::Subscriber::NewStub(channel);
    pubsub::Topic topic;
    topic.set_name(kTopicName);
    grpc::ClientContext context;
    const grpc::Status status = publisher_->CreateTopic(&context, topic, &topic);
    ASSERT_TRUE(status.ok()) << status.error_message();
  }
  void TearDown() override {
    server_.Stop();
    if (engine_ != nullptr) engine_->Stop(absl::ZeroDuration());
  }

  static std::string SubscriptionPath(std::string_view id) {
    return fmt::format("projects/p/subscriptions/{}", id);
  }

  void Subscribe(std::string_view id, bool is_exactly_once = false, int lease_seconds = 0) {
    pubsub::Subscription subscription;
    subscription.set_name(SubscriptionPath(id));
    subscription.set_topic(kTopicName);
    subscription.set_enable_exactly_once_delivery(is_exactly_once);
    subscription.set_ack_deadline_seconds(lease_seconds);
    grpc::ClientContext context;
    const grpc::Status status =
        subscriber_->CreateSubscription(&context, subscription, &subscription);
    ASSERT_TRUE(status.ok()) << status.error_message();
  }

  void Publish(const std::vector<std::string>& data) {
    pubsub::PublishRequest request;
    request.set_topic(kTopicName);
    for (const std::string& each : data) request.add_messages()->set_data(each);
    pubsub::PublishResponse response;
    grpc::ClientContext context;
    const grpc::Status status = publisher_->Publish(&context, request, &response);
    ASSERT_TRUE(status.ok()) << status.error_message();
  }

  static constexpr char kTopicName[] = "projects/p/topics/topic";

  env::InlineExecutor worker_;
  api::AckIdSealer ack_ids_{1};
  CallLog log_;
  std::unique_ptr<engine::Engine> engine_;
  std::unique_ptr<PubsubServices> services_;
  net::testing::TestServer server_;
  std::unique_ptr<pubsub::Publisher::Stub> publisher_;
  std::unique_ptr<pubsub::Subscriber::Stub> subscriber_;
};

}  // namespace sluice::front::testing

// SPDX-License-Identifier: Apache-2.0
#include "front/pubsub/grpc.h"

#include <google/protobuf/descriptor.h>

#include "front/pubsub/testing/grpc_fixture.h"
#include "google/rpc/error_details.pb.h"
#include "google/rpc/status.pb.h"

namespace sluice::front::testing {
namespace {

TEST_F(PubsubGrpcTest, EveryMethodOfTheDefinitionsIsServed) {
  net::GrpcMethods methods;
  AddPubsub(services_.get(), &methods);
  for (const char* name : {"google.pubsub.v1.Publisher", "google.pubsub.v1.Subscriber",
                           "google.pubsub.v1.SchemaService", "google.iam.v1.IAMPolicy"}) {
    const auto* const service =
        google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(name);
    ASSERT_NE(service, nullptr) << name;
    for (int i = 0; i < service->method_count(); ++i) {
      const std::string path = fmt::format("/{}/{}", name, service->method(i)->name());
      EXPECT_NE(methods.Find(path), nullptr) << path;
    }
  }
}

TEST_F(PubsubGrpcTest, ErrorsCarryTheirDetails) {
  pubsub::GetSubscriptionRequest request;
  request.set_subscription(SubscriptionPath("none"));
  pubsub::Subscription subscription;
  grpc::ClientContext context;
  const grpc::Status status = subscriber_->GetSubscription(&context, request, &subscription);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::NOT_FOUND);
  google::rpc::Status details;
  google::rpc::ResourceInfo info;
  ASSERT_TRUE(details.ParseFromString(status.error_details()));
  ASSERT_EQ(details.details_size(), 1);
  ASSERT_TRUE(details.details(0).UnpackTo(&info));
  EXPECT_EQ(info.resource_name(), SubscriptionPath("none"));
}

TEST_F(PubsubGrpcTest, ACancelledPullLeavesItsMessagesToOthers) {
  Subscribe("sub", /*is_exactly_once=*/false, /*lease_seconds=*/600);
  pubsub::PullRequest request;
  request.set_subscription(SubscriptionPath("sub"));
  request.set_max_messages(1);
  grpc::ClientContext cancelled;
  std::thread client([&] {
    pubsub::PullResponse response;
    EXPECT_EQ(subscriber_->Pull(&cancelled, request, &response).error_code(),
              grpc::StatusCode::CANCELLED);
  });
  log_.WaitForStart(method::kPull);
  cancelled.TryCancel();
  client.join();
  log_.WaitForEnd(method::kPull);
  Publish({"text"});
  pubsub::PullResponse response;
  grpc::ClientContext context;
  SetDeadline(&context);
  ASSERT_TRUE(subscriber_->Pull(&context, request, &response).ok());
  ASSERT_EQ(response.received_messages_size(), 1);
  EXPECT_EQ(response.received_messages(0).message().data(), "text");
}

}  // namespace
}  // namespace sluice::front::testing

// SPDX-License-Identifier: Apache-2.0
#include "front/sharding/request_resource.h"

#include <gtest/gtest.h>

#include "google/pubsub/v1/pubsub.pb.h"

namespace sluice::front::sharding::request_resource_test {
namespace {

namespace v1 = google::pubsub::v1;

TEST(RequestResource, IsTheOwnNameOrElseTheFirstReference) {
  const RequestResource resource(*v1::Subscription::descriptor());
  v1::Subscription request;
  request.set_topic("projects/p/topics/orders");
  EXPECT_EQ(resource.Find(request.SerializeAsString()), "projects/p/topics/orders");
  request.set_name("projects/p/subscriptions/bills");
  EXPECT_EQ(resource.Find(request.SerializeAsString()), "projects/p/subscriptions/bills");
}

TEST(RequestResource, ReadsARepeatedFieldAsTheParserDoes) {
  v1::UpdateTopicRequest first;
  first.mutable_topic()->set_name("projects/p/topics/first");
  v1::UpdateTopicRequest second;
  second.mutable_topic()->set_name("projects/p/topics/second");
  v1::UpdateTopicRequest unnamed;
  unnamed.mutable_topic()->set_kms_key_name("key");
  const std::string bytes =
      first.SerializeAsString() + second.SerializeAsString() + unnamed.SerializeAsString();
  v1::UpdateTopicRequest parsed;
  ASSERT_TRUE(parsed.ParseFromString(bytes));
  EXPECT_EQ(RequestResource(*parsed.GetDescriptor()).Find(bytes), parsed.topic().name());
}

TEST(RequestResource, IsEmptyForATruncatedName) {
  v1::PublishRequest request;
  request.set_topic("projects/p/topics/orders");
  const std::string bytes = request.SerializeAsString();
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_EQ(RequestResource(*request.GetDescriptor()).Find(bytes.substr(0, size)), "");
  }
}

}  // namespace
}  // namespace sluice::front::sharding::request_resource_test

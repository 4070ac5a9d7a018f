// SPDX-License-Identifier: Apache-2.0
#include "kafka/names.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace sluice::kafka {
namespace {

TEST(KafkaNames, AUrlHasBrokersAndATopic) {
  const auto address = ParseUrl("kafka://a.example:9092,[::1]:1/my_topic-1.x");
  ASSERT_TRUE(address.ok()) << address.status();
  EXPECT_EQ(address->brokers, "a.example:9092,[::1]:1");
  EXPECT_EQ(address->topic, "my_topic-1.x");
}

TEST(KafkaNames, OtherUrlsAreRefused) {
  for (const char* url : {"", "a:1/t", "kafka://a:1", "kafka://a:1/", "kafka:///t", "kafka://a/t",
                          "kafka://a:0/t", "kafka://a:65536/t", "kafka://a:1,/t", "kafka://:1/t",
                          "kafka://a:1/t/u", "kafka://a:1/.."}) {
    EXPECT_TRUE(absl::IsInvalidArgument(ParseUrl(url).status())) << url;
  }
  EXPECT_TRUE(ParseTopic(std::string(249, 't')).ok());
  EXPECT_FALSE(ParseTopic(std::string(250, 't')).ok());
}

TEST(KafkaNames, CredentialsAreRefusedAndNotShown) {
  for (const char* url : {"kafka://me:hunter2@a:1/t", "kafka://a:1/t?password=hunter2"}) {
    EXPECT_THAT(ParseUrl(url).status().ToString(),
                testing::AllOf(testing::HasSubstr("properties"),
                               testing::Not(testing::HasSubstr("hunter2"))));
  }
}

TEST(KafkaNames, OnlyLoopbackAddressesAreOnThisMachine) {
  for (const char* broker : {"localhost:1", "127.0.0.1:9092", "127.8.8.8:1", "[::1]:1"}) {
    EXPECT_TRUE(IsLoopbackBroker(broker)) << broker;
  }
  for (const char* broker : {"kafka:9092", "10.0.0.1:1", "127.example.com:1", "[::2]:1"}) {
    EXPECT_FALSE(IsLoopbackBroker(broker)) << broker;
  }
}

}  // namespace
}  // namespace sluice::kafka

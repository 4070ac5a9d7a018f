// SPDX-License-Identifier: Apache-2.0
#include "shards/shard_list.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "shards/testing/shard_lists.h"

namespace sluice::shards {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

ShardList ThreeShards() {
  return MakeList(1, {{"orders", {"projects/shop/*/orders-*"}},
                      {"shop", {"projects/shop", "projects/*/locations/*/queues/mail"}},
                      {"main", {}}});
}

std::string ProblemOf(std::string_view pattern) {
  return std::string(
      Message(ThreeShards().CheckNextPattern(*access::ResourcePattern::Parse(pattern))));
}

TEST(ShardList, TheFirstMatchWinsAndTheLastShardTakesTheRest) {
  const ShardList list = ThreeShards();
  EXPECT_EQ(list.HomeOf("projects/shop/topics/orders-eu").name, "orders");
  EXPECT_EQ(list.HomeOf("projects/shop/topics/mail").name, "shop");
  EXPECT_EQ(list.HomeOf("projects/blog/locations/l/queues/mail").name, "shop");
  EXPECT_EQ(list.HomeOf("projects/shop2/topics/orders-eu").name, "main");
}

TEST(ShardList, AListingNeedsOnlyTheShardsThatCanHaveItsResources) {
  const ShardList list = ThreeShards();
  EXPECT_THAT(list.HomesBelow("projects/shop/topics"), ElementsAre("orders", "shop"));
  EXPECT_THAT(list.HomesBelow("projects/shop/locations/l/queues"), ElementsAre("shop"));
  EXPECT_THAT(list.HomesBelow("projects/blog/topics"), ElementsAre("main"));
  EXPECT_THAT(list.HomesBelow("projects/blog/locations"), ElementsAre("shop", "main"));
  EXPECT_THAT(list.HomesBelow("projects/shop"), ElementsAre("orders", "shop"));
  EXPECT_THAT(list.HomesBelow(""), ElementsAre("orders", "shop", "main"));
  EXPECT_THAT(list.HomesBelow("nonsense/topics"), ElementsAre("main")) << "it reports the error";
}

TEST(ShardList, APatternOfNoValidNameIsRefused) {
  for (const std::string_view pattern :
       {"projects/p/queues/q", "projects/p/topic/t", "projects/p/locations/l/queues/q/tasks/*",
        "projects/p/locations/l/queues/a_b", "projects/p/topics/1*", "projects/a b"}) {
    EXPECT_THAT(ProblemOf(pattern), HasSubstr("can never match a valid name")) << pattern;
  }
}

TEST(ShardList, APatternBehindAWiderOneIsRefused) {
  EXPECT_THAT(ProblemOf("projects/shop/topics/*"), HasSubstr("shard shop comes first"));
  EXPECT_THAT(ProblemOf("projects/shop/schemas/orders-e*"), HasSubstr("shard orders comes first"));
  EXPECT_THAT(ProblemOf("projects/a/locations/l/queues/mail"), HasSubstr("shard shop comes first"));
  for (const std::string_view pattern :
       {"projects/shop*", "projects/a", "projects/a/locations/*/queues/mail*",
        "projects/*/topics"}) {
    EXPECT_EQ(ProblemOf(pattern), "") << pattern;
  }
}

TEST(ShardList, AReferenceAcrossShardsNamesARuleThatTakesEffect) {
  const ShardList list = ThreeShards();
  EXPECT_TRUE(
      list.CheckReference("projects/shop/subscriptions/a", "topic", "projects/shop/topics/b").ok());
  EXPECT_THAT(Message(list.CheckReference("projects/shop/subscriptions/bills", "topic",
                                          "projects/shop/topics/orders-eu")),
              HasSubstr("add projects/shop/subscriptions/bills to the resources of shard orders"));
  EXPECT_THAT(Message(list.CheckReference("projects/shop/subscriptions/bills", "topic",
                                          "projects/blog/topics/posts")),
              HasSubstr("add projects/blog/topics/posts to the resources of shard shop"));
}

}  // namespace
}  // namespace sluice::shards

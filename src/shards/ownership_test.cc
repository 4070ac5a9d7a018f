// SPDX-License-Identifier: Apache-2.0
#include "shards/ownership.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <latch>
#include <thread>

#include "shards/testing/shard_lists.h"

namespace sluice::shards {
namespace {

TEST(Ownership, AReleaseSeesCreationsInFlightAndRefusesLaterOnes) {
  const ShardList alone = MakeList(1, {{"main", {}}});
  Ownership ownership("main", alone);
  EXPECT_TRUE(absl::IsUnavailable(ownership.BeginCreation("projects/a/topics/early")));

  const auto confirmed = std::make_shared<const ShardState>(
      ShardState{.shard = "main", .list = alone, .is_confirmed = true});
  ownership.Set(confirmed);
  EXPECT_TRUE(absl::IsInternal(ownership.BeginCreation("projects/a/widgets/new")));
  ASSERT_TRUE(ownership.BeginCreation("projects/a/topics/done").ok());
  ownership.EndCreation("projects/a/topics/done");
  ASSERT_TRUE(ownership.BeginCreation("projects/a/topics/open").ok());

  EXPECT_THAT(ownership.BeginRelease(MakeList(2, {{"a", {"projects/a"}}, {"main", {}}})),
              ::testing::ElementsAre("projects/a/topics/open"));
  EXPECT_EQ(Message(ownership.BeginCreation("projects/a/topics/late")),
            "projects/a/topics/late is moving to shard a");
  EXPECT_TRUE(ownership.BeginCreation("projects/b/topics/kept").ok());

  ownership.Set(confirmed);  // the list was refused
  EXPECT_TRUE(ownership.BeginCreation("projects/a/topics/late").ok());
}

TEST(Ownership, AConcurrentCreationIsEitherRefusedOrSeenByTheRelease) {
  const ShardList alone = MakeList(1, {{"main", {}}});
  const ShardList next = MakeList(2, {{"a", {"projects/a"}}, {"main", {}}});
  for (int round = 0; round < 200; ++round) {
    Ownership ownership("main", alone);
    ownership.Set(std::make_shared<const ShardState>(
        ShardState{.shard = "main", .list = alone, .is_confirmed = true}));
    std::latch start(2);
    bool is_created = false;
    std::thread creator([&] {
      start.arrive_and_wait();
      is_created = ownership.BeginCreation("projects/a/topics/new").ok();
    });
    start.arrive_and_wait();
    const bool is_seen = !ownership.BeginRelease(next).empty();
    creator.join();
    ASSERT_EQ(is_seen, is_created);
  }
}

}  // namespace
}  // namespace sluice::shards

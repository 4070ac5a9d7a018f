// SPDX-License-Identifier: Apache-2.0
#include "shards/ownership.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "shards/testing.h"

namespace sluice::shards {
namespace {

TEST(Ownership, AReleaseSeesCreationsInFlightAndRefusesLaterOnes) {
  const ShardList alone = MakeList(1, {{"main", {}}});
  Ownership ownership("main", alone);
  EXPECT_TRUE(absl::IsUnavailable(ownership.BeginCreation("projects/a/topics/early")));

  const auto confirmed = std::make_shared<const ShardState>(
      ShardState{.shard = "main", .list = alone, .is_confirmed = true});
  ownership.Set(confirmed);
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

}  // namespace
}  // namespace sluice::shards

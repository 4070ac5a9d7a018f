// SPDX-License-Identifier: Apache-2.0
#include "admin/shards/shard_merge.h"

#include <gtest/gtest.h>

namespace sluice::admin::shard_merge_test {
namespace {

using Json = nlohmann::json;

TEST(ShardMerge, HistoriesAreAddedInTheLongestStep) {
  ShardResponses responses;
  responses.bodies["old"] =
      Json::parse(R"({"step_seconds": 30, "series": {"n": [300, 200, 100]}})");
  responses.bodies["young"] = Json::parse(R"({"step_seconds": 20, "series": {"n": [2, 4, 8]}})");
  EXPECT_EQ(responses::ToJson(MergeHistories(responses.Parse<responses::ServerHistory>().value())),
            Json::parse(R"({"step_seconds": 30, "series": {"n": [300, 204, 110]}})"));
}

TEST(ShardMerge, AnOverviewKeepsTheOffsetOfAShardThatIsDown) {
  ByShard<responses::QueueOverview> pages;
  pages["up"] = {
      .count = 9,
      .queues = {{.name = "a", .rank = 0, .position = 3}, {.name = "b", .rank = 0, .position = 5}}};
  const responses::QueueOverview merged =
      MergeOverviews(pages, 2, *ParseShardOffsets("down:4,up:3"));
  EXPECT_EQ(merged.next_page_token, "down:4,up:6");
  EXPECT_EQ(responses::ToJson(merged.queues.at(1)),
            responses::ToJson(responses::Queue{.name = "b", .shard = "up"}));
  EXPECT_FALSE(ParseShardOffsets("12").ok());
}

}  // namespace
}  // namespace sluice::admin::shard_merge_test

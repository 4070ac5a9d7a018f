// SPDX-License-Identifier: Apache-2.0
#include "shards/routing.h"

#include <gtest/gtest.h>

#include <array>

#include "shards/testing/shard_lists.h"

namespace sluice::shards::routing_test {
namespace {

struct Row {
  std::string project;
  bool is_confirmed = false;
  std::string serving_shard;
  /// On the owner for a client and for a shard, then on a standby for a client and for a shard.
  std::array<std::string, 4> expected;
};

TEST(RouteCall, FollowsTheTable) {
  // With version 2, shard a gains the project "gained" from b, and gives up "given".
  const ShardList before = MakeList(1, {{"a", {"projects/kept", "projects/given"}}, {"b", {}}});
  const ShardList after = MakeList(2, {{"a", {"projects/kept", "projects/gained"}}, {"b", {}}});
  const Row rows[] = {
      {"", false, "b", {"local", "local", "local", "local"}},
      {"kept", true, "", {"local", "local", "local", "local"}},
      {"gained", true, "", {"local", "local", "local", "local"}},
      {"given", true, "", {"b", "unavailable", "b", "local"}},
      {"kept", false, "", {"local", "local", "local", "local"}},
      {"gained", false, "b", {"b", "unavailable", "local", "local"}},
      {"gained", false, "a", {"unavailable", "unavailable", "local", "local"}},
      {"given", false, "b", {"b", "unavailable", "b", "local"}},
      {"given", false, "a", {"unavailable", "unavailable", "local", "local"}},
  };
  for (const Row& row : rows) {
    ShardState state{.shard = "a", .list = after, .is_confirmed = row.is_confirmed};
    if (!row.is_confirmed) state.earlier = {before};
    const std::string resource = row.project.empty() ? "" : "projects/" + row.project + "/topics/t";
    std::array<std::string, 4> found;
    for (std::size_t i = 0; i < found.size(); ++i) {
      const auto shard =
          RouteCall(state, {resource, i % 2 == 1, i >= 2}, [&] { return row.serving_shard; });
      found[i] =
          absl::IsUnavailable(shard.status()) ? "unavailable" : shard.value().value_or("local");
    }
    EXPECT_EQ(found, row.expected) << "row " << &row - rows;
  }
}

}  // namespace
}  // namespace sluice::shards::routing_test

// SPDX-License-Identifier: Apache-2.0
#include "shards/shard_state.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <map>
#include <random>

#include "base/testing/rounds.h"
#include "shards/testing/shard_lists.h"

namespace sluice::shards {
namespace {

using ::testing::HasSubstr;

constexpr std::string_view kShopTopic = "projects/shop/topics/orders";
constexpr std::string_view kBlogTopic = "projects/blog/topics/posts";

ShardList MainAlone() { return MakeList(1, {{"main", {}}}); }
ShardList WithShop() { return MakeList(2, {{"shop", {"projects/shop"}}, {"main", {}}}); }

ShardState Confirmed(const std::string& shard, const ShardList& list) {
  return {.shard = shard, .list = list, .is_confirmed = true};
}

NodeReport ReportOf(const ShardState& state) {
  return {.shard = state.shard,
          .address = state.shard + ":1",
          .state = std::make_shared<const ShardState>(state)};
}

TEST(ShardState, ANewShardServesOnlyAfterThePreviousOneHasGivenUp) {
  const ShardState before = Confirmed("main", MainAlone());
  const ShardState shop{.shard = "shop", .list = WithShop()};
  const std::array early{ReportOf(before), ReportOf(shop)};
  EXPECT_FALSE(WithReports(shop, early).Serves(kShopTopic));
  EXPECT_THAT(Message(CheckAgreement(shop, "main", early)),
              HasSubstr("load version 2 on shard main"));

  const ShardState after = *WithList(before, WithShop());
  EXPECT_FALSE(after.Serves(kShopTopic));
  EXPECT_TRUE(after.Serves(kBlogTopic)) << "what it keeps needs no confirmation";
  EXPECT_TRUE(WithReports(shop, std::array{ReportOf(after), ReportOf(shop)}).Serves(kShopTopic));
}

TEST(ShardState, AChangeNeedsAHigherVersion) {
  ShardList same_version = WithShop();
  same_version.version = 1;
  EXPECT_THAT(Message(WithList(Confirmed("main", MainAlone()), same_version).status()),
              HasSubstr("raise shards.version"));
  EXPECT_FALSE(WithList(Confirmed("main", WithShop()), MainAlone()).ok());
}

TEST(ShardState, AShardIsRemovedInTwoSteps) {
  const ShardList without = MakeList(4, {{"main", {}}});
  const ShardList emptied = MakeList(3, {{"shop", {}}, {"main", {}}});
  const ShardState state = Confirmed("main", WithShop());
  EXPECT_THAT(Message(WithList(state, without).status()), HasSubstr("\"resources: []\""));
  EXPECT_FALSE(WithList(*WithList(state, emptied), without).ok()) << "not yet confirmed";
  EXPECT_TRUE(WithList(Confirmed("main", emptied), without).ok());
}

TEST(ShardState, ResourcesThatAListGivesAwayAreNamed) {
  const std::vector<std::string> held = {std::string(kBlogTopic), std::string(kShopTopic),
                                         "projects/shop/locations/l/queues/q"};
  EXPECT_THAT(Message(CheckKept(WithShop(), "main", held)),
              HasSubstr("gives projects/shop/topics/orders to shard shop, but shard main has it, "
                        "and 1 more"));
  EXPECT_TRUE(CheckKept(MainAlone(), "main", held).ok());
}

TEST(ShardState, TwoServersUnderOneNameAreNotConfirmed) {
  const ShardState listed{.shard = "main", .instance = 1, .list = MainAlone()};
  const ShardState twin{.shard = "main", .instance = 2, .list = MainAlone()};
  EXPECT_TRUE(WithReports(listed, std::array{ReportOf(listed)}).is_confirmed);
  EXPECT_FALSE(WithReports(twin, std::array{ReportOf(listed)}).is_confirmed);
  EXPECT_FALSE(WithReports(listed, std::array{ReportOf(twin), ReportOf(listed)}).is_confirmed);
}

TEST(ShardState, AnOlderCopyOfTheDataStopsServing) {
  const ShardState restored = Confirmed("main", MakeList(1, {{"shop", {}}, {"main", {}}}));
  ASSERT_TRUE(restored.Serves(kShopTopic));
  EXPECT_FALSE(
      WithReports(restored, std::array{ReportOf(Confirmed("shop", WithShop()))}).has_resources());
}

// Shards load lists late or skip them, and act on reports of any age.
TEST(ShardState, NoHistoryGivesAResourceTwoHomes) {
  const std::vector<std::string> names = {"a", "b", "c", "d"};
  const std::vector<std::string> projects = {"projects/x", "projects/y", "projects/z"};
  int changes_of_home = 0;
  for (unsigned seed = 0; seed < Rounds(300U); ++seed) {
    std::mt19937 random(seed);  // NOLINT(cert-msc51-cpp): repeatable
    const auto pick = [&random](const auto& items) { return items[random() % items.size()]; };
    std::vector<ShardList> lists;
    std::map<std::string, ShardState> states;
    std::map<std::string, std::vector<NodeReport>> history;
    std::map<std::string, std::string> last_home;
    for (int step = 0; step < 200; ++step) {
      if (step % 40 == 0) {
        // "d" is in every list. Lists without a common shard are separate installations.
        ShardList list = MakeList(step + 1, {{"a", {}}, {"b", {}}, {"c", {}}, {"d", {}}});
        if (random() % 2 == 0) list.shards.erase(list.shards.begin() + random() % 3);
        for (const std::string& project : projects) {
          list.shards[random() % list.shards.size()].resources.push_back(
              access::ResourcePattern::Of(project));
        }
        lists.push_back(list);
      }
      const std::string name = pick(names);
      const ShardList offered = random() % 4 == 0 ? pick(lists) : lists.back();
      if (offered.Find(name) == nullptr) continue;
      ShardState& state =
          states.try_emplace(name, ShardState{.shard = name, .list = offered}).first->second;
      if (random() % 2 == 0) state = WithList(state, offered).value_or(state);
      history[name].push_back(ReportOf(state));
      std::vector<NodeReport> reports;
      for (const auto& [shard, all] : history) {
        reports.push_back(random() % 4 == 0 ? pick(all) : all.back());
      }
      state = WithReports(state, reports);
      for (const std::string& project : projects) {
        int homes = 0;
        for (const auto& [shard, each] : states) {
          if (!each.Serves(project + "/topics/t")) continue;
          ++homes;
          const std::string before = std::exchange(last_home[project], shard);
          if (!before.empty() && before != shard) ++changes_of_home;
        }
        ASSERT_LE(homes, 1) << "seed " << seed << ", step " << step;
      }
    }
  }
  EXPECT_GT(changes_of_home, Rounds(300)) << "the histories must move resources";
}

// Do not change this text: it is format 1 as stored by released versions.
TEST(ShardState, FormatOneIsReadAndWritten) {
  constexpr std::string_view kText =
      R"({"confirmed":false,"earlier":[{"shards":[{"addresses":["main:1"],"name":"main",)"
      R"("resources":[]}],"version":1}],"format":1,"instance":18446744073709551615,"list":)"
      R"({"shards":[{"addresses":["shop:1"],"name":"shop","resources":["projects/shop"]},)"
      R"({"addresses":["main:1"],"name":"main","resources":[]}],"version":2},"shard":"main"})"
      "\n";
  const ShardState state{
      .shard = "main", .instance = UINT64_MAX, .list = WithShop(), .earlier = {MainAlone()}};
  EXPECT_EQ(*DecodeState(kText), state);
  EXPECT_EQ(EncodeState(state), kText);
  EXPECT_TRUE(absl::IsDataLoss(DecodeState(kText.substr(0, 90)).status()));
  EXPECT_TRUE(absl::IsFailedPrecondition(DecodeState(R"({"format":2})").status()));
}

}  // namespace
}  // namespace sluice::shards

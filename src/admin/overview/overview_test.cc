// SPDX-License-Identifier: Apache-2.0
//
// Tests which rows the overview returns, in which order and with which sums, with a fake engine.
#include "admin/overview/overview.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "admin/testing/run_call.h"
#include "engine/testing/fake_engine.h"
#include "env/executor.h"

namespace sluice::admin {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using Json = nlohmann::json;

QueueName NameOf(std::string_view project, std::string_view id) {
  return {{std::string(project), "l"}, std::string(id)};
}

class OverviewTest : public ::testing::Test {
 protected:
  void AddQueue(const QueueName& name, std::uint64_t tasks, std::uint64_t dead_letters = 0) {
    engine_.queues[name].name = name;
    engine::NamedStats row;
    row.name = name;
    row.stats.task_count = tasks;
    row.stats.dead_letter_count = dead_letters;
    engine_.stats.push_back(row);
  }
  void AddSubscription(std::string id, std::string topic, std::uint64_t backlog,
                       std::string dead_letter_topic = "") {
    core::SubscriptionStats row;
    row.name = {"p", std::move(id)};
    row.topic = {"p", std::move(topic)};
    row.backlog = backlog;
    if (!dead_letter_topic.empty()) {
      row.dead_letter_topic = TopicName{"p", std::move(dead_letter_topic)};
    }
    engine_.subscriptions.push_back(row);
  }

  Json Show(const Json& request) {
    const std::string body = request.dump();
    return Json::parse(
        RunCall(engine_, [&](Steps& steps) { return overview_.Show(steps, body); }).body);
  }
  /// The last parts of the names.
  static std::vector<std::string> Ids(const Json& rows) {
    std::vector<std::string> ids;
    for (const Json& row : rows) {
      const auto name = row["name"].get<std::string>();
      ids.push_back(name.substr(name.rfind('/') + 1));
    }
    return ids;
  }

  env::InlineExecutor inline_;
  engine::testing::FakeEngine engine_;
  Overview overview_{engine_, inline_};
};

TEST_F(OverviewTest, OrdersQueuesAndAddsUpAllThatMatch) {
  AddQueue(NameOf("a", "few"), 1, 7);
  AddQueue(NameOf("a", "many"), 30);
  AddQueue(NameOf("b", "some"), 5, 2);
  const Json by_name = Show(Json::object());
  EXPECT_THAT(Ids(by_name["queues"]), ElementsAre("few", "many", "some"));
  EXPECT_EQ(by_name["tasks"], 36);
  EXPECT_EQ(by_name["dead_letters"], 9);
  EXPECT_THAT(by_name["projects"], ElementsAre("a", "b"));
  EXPECT_THAT(Ids(Show({{"order_by", "backlog"}})["queues"]), ElementsAre("many", "some", "few"));
  EXPECT_THAT(Ids(Show({{"order_by", "dead_letters"}, {"has_dead_letters", true}})["queues"]),
              ElementsAre("few", "some"));
  const Json filtered = Show({{"project", "a"}, {"filter", "MAN"}});
  EXPECT_THAT(Ids(filtered["queues"]), ElementsAre("many"));
  EXPECT_EQ(filtered["tasks"], 30);
  EXPECT_THAT(Ids(Show({{"filter", NameOf("b", "some").ToString()}})["queues"]),
              ElementsAre("some"));
  EXPECT_THAT(filtered["projects"], ElementsAre("a"));
}

TEST_F(OverviewTest, OrdersQueuesByStatusAndThenByBacklog) {
  AddQueue(NameOf("p", "empty"), 0);
  AddQueue(NameOf("p", "failing"), 1);
  core::ActivityStats& activity = engine_.stats.back().stats.activity;
  activity.recent_attempts = activity.recent_failures = 1;
  activity.last_failure = std::make_shared<const core::QueueFailure>();
  AddQueue(NameOf("p", "full"), 30);
  AddQueue(NameOf("p", "paused"), 0);
  engine_.stats.back().state = core::QueueState::kPaused;
  AddQueue(NameOf("p", "with-letters"), 0, 1);
  AddQueue(NameOf("p", "with-stuck-key"), 1);
  engine_.stats.back().stats.keys.troubled = 1;
  EXPECT_THAT(Ids(Show({{"order_by", "status"}})["queues"]),
              ElementsAre("failing", "paused", "with-stuck-key", "with-letters", "full", "empty"));
}

TEST_F(OverviewTest, OrdersSubscriptionsByStatusAndThenByBacklog) {
  const auto add = [this](std::string id, const core::SubscriptionTroubles& troubles) {
    AddSubscription(std::move(id), "orders", 1);
    engine_.subscriptions.back().troubles = troubles;
  };
  add("blocked", {.is_key_blocked = true});
  add("detached", {.is_detached = true});
  add("failing", {.are_pushes_failing = true});
  add("few", {});
  AddSubscription("full", "orders", 30, "dead");
  AddSubscription("letters", "dead", 1);
  add("picky", {.is_filter_unmatched = true});
  add("throttled", {.is_at_limit = true});
  EXPECT_THAT(Ids(Show({{"kind", "subscriptions"}, {"order_by", "status"}})["subscriptions"]),
              ElementsAre("failing", "throttled", "detached", "blocked", "letters", "picky", "full",
                          "few"));
}

TEST_F(OverviewTest, PagesCoverEachQueueOnceAlsoAmongEqualOnes) {
  constexpr int kQueues = 1203;  // more than two steps of a scan
  for (int i = 0; i < kQueues; ++i) AddQueue(NameOf("p", fmt::format("q{:04}", i)), i % 3);
  for (const char* order : {"name", "backlog", "oldest", "rate", "dead_letters"}) {
    std::set<std::string> seen;
    Json request = {{"order_by", order}, {"page_size", 500}};
    int pages = 0;
    do {
      const Json page = Show(request);
      EXPECT_EQ(page["count"], kQueues);
      for (const std::string& id : Ids(page["queues"])) EXPECT_TRUE(seen.insert(id).second) << id;
      request["page_token"] = page.value("next_page_token", "");
    } while (request["page_token"] != "" && ++pages < 10);
    EXPECT_THAT(seen, SizeIs(kQueues)) << order;
  }
}

TEST_F(OverviewTest, FindsSubscriptionsThatHoldDeadLettersOfOthers) {
  AddSubscription("failing", "orders", 3, "dead");
  AddSubscription("reader", "dead", 4);
  AddSubscription("unused", "dead", 0);
  const Json response = Show({{"kind", "subscriptions"}, {"has_dead_letters", true}});
  ASSERT_THAT(Ids(response["subscriptions"]), ElementsAre("reader"));
  EXPECT_EQ(response["subscriptions"][0]["dead_letters_of"], Json::array())
      << "a policy does not show whose letters these are";
  EXPECT_EQ(response["backlog"], 4);
  EXPECT_THAT(Ids(Show({{"kind", "subscriptions"}, {"order_by", "backlog"}})["subscriptions"]),
              ElementsAre("reader", "failing", "unused"));
}

TEST_F(OverviewTest, RejectsInvalidRequests) {
  for (const auto& [member, value] :
       std::vector<std::pair<std::string, Json>>{{"kind", "topics"},
                                                 {"order_by", "colour"},
                                                 {"page_size", 0},
                                                 {"page_size", kOverviewPageMax + 1},
                                                 {"page_token", "-1"},
                                                 {"has_dead_letters", 1},
                                                 {"project", 7},
                                                 {"colour", "red"}}) {
    const Json response = Show({{member, value}});
    EXPECT_EQ(response["error"]["code"], 400) << member;
    EXPECT_THAT(response["error"]["message"].get<std::string>(), HasSubstr(member));
  }
  EXPECT_EQ(Show({{"kind", "subscriptions"}, {"order_by", "rate"}})["error"]["code"], 400);
  EXPECT_THAT(engine_.TakeSubmitted(), IsEmpty());
}

TEST_F(OverviewTest, OneScanRunsAtATime) {
  env::SteppedExecutor later;
  engine::testing::FakeEngine silent;
  silent.is_silent = true;
  StatsScan<engine::NamedStats> scan(silent, later);
  for (int i = 0; i < 5; ++i) scan.Run([](const auto&) {});
  EXPECT_THAT(silent.TakeSubmitted(), SizeIs(1));
  EXPECT_FALSE(later.RunOne());
}

}  // namespace
}  // namespace sluice::admin

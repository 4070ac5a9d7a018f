// SPDX-License-Identifier: Apache-2.0
#include "admin/overview/resource_history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "admin/overview/resource_history_samples.h"
#include "admin/testing/run_call.h"
#include "engine/testing/fake_engine.h"
#include "env/executor.h"
#include "env/virtual_clock.h"

namespace sluice::admin::resource_history_test {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using Json = nlohmann::json;

constexpr char kQueue[] = "projects/p/locations/l/queues/mail";
constexpr char kSubscription[] = "projects/p/subscriptions/worker";

class ResourceHistoryTest : public ::testing::Test {
 protected:
  ResourceHistoryTest() {
    engine_.stats.emplace_back().name = name_;
    engine_.queues[name_].name = name_;
    engine_.subscriptions.emplace_back().name = *SubscriptionName::Parse(kSubscription);
    history_.Sample();
  }

  core::QueueStats& queue() { return engine_.stats[0].stats; }
  core::SubscriptionStats& subscription() { return engine_.subscriptions[0]; }
  void PassIdle() {
    real_clock_.Advance(kSampleInterval);
    history_.Sample();
  }
  void Pass() {
    ++engine_.metrics.frames;
    PassIdle();
  }
  Json DrainAfter(const std::vector<std::uint64_t>& backlogs) {
    for (const std::uint64_t backlog : backlogs) {
      queue().task_count = backlog;
      Pass();
    }
    return Show({{"name", kQueue}})["drain_seconds"];
  }
  Json Show(const Json& request) {
    const std::string body = request.dump();
    return Json::parse(
        RunCall(engine_, [&](Steps& steps) { return history_.Show(steps, body); }).body);
  }
  std::string Series(const char* resource, const char* series) {
    return Show({{"name", resource}})["series"][series].dump();
  }

  const QueueName name_ = *QueueName::Parse(kQueue);
  env::VirtualClock real_clock_{absl::UnixEpoch()};
  env::VirtualClock engine_clock_{absl::FromUnixSeconds(1000)};
  env::InlineExecutor inline_;
  engine::testing::FakeEngine engine_;
  ResourceHistory history_{{&engine_, &inline_, &real_clock_, &engine_clock_}};
};

TEST_F(ResourceHistoryTest, AQueueHasTheCountsAndTheMeanLatencyOfEachStep) {
  EXPECT_EQ(Series(kQueue, "backlog"), "[]");
  queue().task_count = queue().activity.created = 10;
  Pass();
  queue().task_count = 7;
  queue().activity.succeeded = 3;
  queue().activity.failed = 1;
  queue().activity.latency_total = absl::Seconds(2);
  Pass();
  PassIdle();
  EXPECT_EQ(Show({{"name", kQueue}}), Json::parse(R"({
    "end_time": "1970-01-01T00:00:06Z", "step_seconds": 2,
    "series": {"backlog": [10, 7, 7], "created": [10, 0, 0], "succeeded": [0, 3, 0],
               "failed": [0, 1, 0], "latency_seconds": [null, 0.5, null]}})"));
  EXPECT_THAT(Show({{"name", kQueue}, {"span", "4s"}})["series"]["backlog"], SizeIs(2));
}

TEST_F(ResourceHistoryTest, AnIdleEngineGetsNoCommandsAndMessagesAgeByItsClock) {
  Pass();
  subscription().backlog = subscription().published = 1;
  subscription().oldest_unacked = engine_clock_.Now();
  Pass();
  engine_.TakeSubmitted();
  PassIdle();
  engine_clock_.Advance(absl::Minutes(1));
  PassIdle();
  EXPECT_THAT(engine_.TakeSubmitted(), IsEmpty());
  EXPECT_EQ(Series(kSubscription, "latency_seconds"), "[null,0.0,0.0,60.0]");
  EXPECT_EQ(Series(kSubscription, "created"), "[0,1,0,0]");
}

TEST_F(ResourceHistoryTest, ALeaseThatExpiresWithoutAFrameIsCountedInItsStep) {
  subscription().leased = 1;
  Pass();
  subscription().leased = 0;
  subscription().failed = 1;
  PassIdle();
  EXPECT_EQ(Series(kSubscription, "failed"), "[0,1]");
}

TEST_F(ResourceHistoryTest, AQueueThatIsCreatedAgainBeginsANewHistory) {
  queue().activity.created = 10;
  Pass();
  queue().incarnation = engine_.queues[name_].incarnation = 2;
  EXPECT_EQ(Series(kQueue, "created"), "[0]");
  queue().activity.created = 3;
  Pass();
  EXPECT_EQ(Series(kQueue, "created"), "[0,3]");
}

TEST_F(ResourceHistoryTest, ANewSubscriptionDoesNotCountEarlierMessagesOfItsTopic) {
  engine_.subscriptions.clear();
  Pass();
  engine_.subscriptions.emplace_back().published = 1002;
  subscription().backlog = subscription().acknowledged = 1;
  Pass();
  subscription().published += 5;
  Pass();
  EXPECT_EQ(Series(kSubscription, "created"), "[0,2,5]");
}

TEST_F(ResourceHistoryTest, ScansDoNotPileUpWhileTheEngineDoesNotReply) {
  engine_.TakeSubmitted();
  engine_.is_silent = true;
  for (int i = 0; i < 5; ++i) Pass();
  EXPECT_THAT(engine_.TakeSubmitted(), SizeIs(2));
}

TEST_F(ResourceHistoryTest, TheTimeToDrainIsKnownOnlyWhileTheBacklogShrinks) {
  EXPECT_TRUE(DrainAfter({0, 500, 1000, 1000}).is_null());
  EXPECT_EQ(DrainAfter({900}), 18);
  EXPECT_EQ(DrainAfter({800, 700, 600, 500}), 10);
  engine_.queues[name_].state = core::QueueState::kPaused;
  EXPECT_TRUE(DrainAfter({}).is_null());
  engine_.queues[name_].state = core::QueueState::kRunning;
  EXPECT_TRUE(DrainAfter({600, 700}).is_null());
  EXPECT_TRUE(DrainAfter({0}).is_null());
}

TEST_F(ResourceHistoryTest, RejectsInvalidRequests) {
  for (const auto& [member, value] :
       std::vector<std::pair<std::string, Json>>{{"name", "projects/p/topics/orders"},
                                                 {"name", ""},
                                                 {"span", "361m"},
                                                 {"span", "1s"},
                                                 {"span", 60},
                                                 {"colour", "red"}}) {
    Json request = {{"name", kQueue}};
    request[member] = value;
    const Json error = Show(request)["error"];
    EXPECT_EQ(error["code"], 400) << request;
    EXPECT_THAT(error["message"].get<std::string>(), HasSubstr(member));
  }
  EXPECT_EQ(Show({{"name", "projects/p/locations/l/queues/other"}})["error"]["code"], 404);
}

SampleMoment MomentAt(SampleTick tick) {
  const Time time = absl::UnixEpoch() + kSampleInterval * tick;
  return {tick, time, time};
}

/// Each of the resources has had one task for each tick.
void RecordBusy(SampleTable& table, SampleTick tick, core::Incarnation resources) {
  std::vector<SampleTable::Row> rows;
  for (core::Incarnation id = 1; id <= resources; ++id) {
    rows.push_back({id, {.created = static_cast<std::uint64_t>(tick)}});
  }
  table.Record(MomentAt(tick), rows);
}

void ExpectExactSteps(const ResourceChart& chart) {
  SampleTick tick = (chart.end_time - absl::UnixEpoch()) / kSampleInterval;
  for (auto point = chart.points.rbegin(); point != chart.points.rend(); ++point) {
    ASSERT_EQ(point->sample.created, static_cast<std::uint64_t>(tick));
    ASSERT_EQ(point->engine_time, MomentAt(tick).engine_time);
    tick -= chart.step / kSampleInterval;
  }
}

TEST(SampleTable, ThinnedSamplesGiveExactStepsForEachSpan) {
  SampleTable table(absl::UnixEpoch());
  for (SampleTick tick = 0; tick < 11'111; ++tick) {
    RecordBusy(table, tick, 1);
    if (tick % 97 != 0) continue;
    for (const int minutes : {5, 15, 60, 360}) {
      ExpectExactSteps(table.Chart(1, absl::Minutes(minutes)));
    }
  }
  for (const auto& [minutes, seconds] : {std::pair(5, 2), {15, 10}, {60, 30}, {360, 180}}) {
    const ResourceChart chart = table.Chart(1, absl::Minutes(minutes));
    EXPECT_EQ(chart.step, absl::Seconds(seconds));
    EXPECT_THAT(chart.points, SizeIs(minutes * 60 / seconds + 1));
  }
  EXPECT_LT(table.bytes(), 21'000U);
}

TEST(SampleTable, UnusedIdleAndDeletedResourcesTakeNearlyNoMemory) {
  SampleTable table(absl::UnixEpoch());
  RecordBusy(table, 0, 10'000);
  EXPECT_EQ(table.bytes(), 0U);
  for (SampleTick tick = 1; tick < 100; ++tick) RecordBusy(table, tick, 1);
  table.Repeat(MomentAt(20'000));
  EXPECT_LT(table.bytes(), 100U);
  EXPECT_EQ(table.Chart(1, absl::Hours(6)).points.front().sample.created, 99U);
  RecordBusy(table, 20'001, 0);
  EXPECT_EQ(table.bytes(), 0U);
}

TEST(SampleTable, AtItsLimitHistoriesBecomeShorter) {
  constexpr std::size_t kBytesMax = 20'000;
  SampleTable table(absl::UnixEpoch(), kBytesMax);
  for (SampleTick tick = 0; tick < 200; ++tick) {
    RecordBusy(table, tick, 10);
    ASSERT_LE(table.bytes(), kBytesMax);
  }
  const ResourceChart chart = table.Chart(1, absl::Hours(1));
  EXPECT_GT(chart.points.size(), 30U);
  EXPECT_LT(chart.points.size(), 50U);
  ExpectExactSteps(chart);
}

}  // namespace
}  // namespace sluice::admin::resource_history_test

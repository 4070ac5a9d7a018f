// SPDX-License-Identifier: Apache-2.0
#include "telemetry/metrics.h"

#include <absl/strings/match.h>
#include <absl/strings/str_split.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <sstream>
#include <string>

#include "telemetry/metric_table.h"

namespace sluice::telemetry {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr front::Method kMethods[] = {{"s", "CreateTask", nullptr}, {"s", "GetTask", nullptr}};

/// Input in which every metric of the table has a value.
MetricsInput FullInput() {
  RpcRecorder rpcs({std::span<const front::Method>(kMethods)}, {});
  rpcs.Finished(kMethods[0], rpcs.Started(kMethods[0]), absl::StatusCode::kOk);
  MetricsInput input;
  input.rpcs = rpcs.Read();
  input.engine.tasks_created = 12;
  input.engine.tasks_ended[4] = 3;
  input.engine.messages.pushes_ended[2] = 9;
  engine::NamedStats queue;
  queue.name = QueueName::Parse("projects/p/locations/l/queues/q").value();
  queue.stats.task_count = 5;
  queue.stats.next_schedule_time = absl::FromUnixSeconds(1000);
  input.queues.push_back(queue);
  input.jobs.push_back({"projects/p/locations/l/jobs/j", std::make_shared<core::JobDefinition>()});
  core::SubscriptionStats subscription;
  subscription.name = {"p", "sub"};
  subscription.backlog = 7;
  subscription.oldest_unacked = absl::FromUnixSeconds(1000);
  subscription.dead_lettered_unread = 2;
  input.subscriptions.push_back(subscription);
  input.dispatch.responses[2] = 4;
  input.dispatch.latency[0].buckets[1] = 2;
  input.dispatch.latency[0].buckets.back() = 1;
  input.dispatch.latency[0].sum_us = 1'500'000;
  input.cluster =
      ClusterStats{.is_owner = true, .lag_records = {{"b:1", 3}}, .differences = {{"b:1", 1}}};
  input.shards = ShardStats{.list_version = 2, .agreeing = {{"main", true}}};
  input.engine.history_kept_since = absl::FromUnixSeconds(1000);
  input.upkeep = {.reload_failed = {{"tls", true}},
                  .certificate_expiry = {{"server", absl::FromUnixSeconds(1000)}},
                  .backup_failed = false,
                  .backup_removal_failed = false,
                  .last_backup = absl::UnixEpoch(),
                  .erasure_pending_since = absl::FromUnixSeconds(1000)};
  input.version = "1.2.3";
  return input;
}

std::set<std::string> FamiliesOf(const std::string& text) {
  std::set<std::string> names;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with("# TYPE ")) continue;
    names.insert(line.substr(7, line.find(' ', 7) - 7));
  }
  return names;
}

TEST(Metrics, EveryMetricOfTheTableIsRendered) {
  const std::set<std::string> shown = FamiliesOf(RenderMetrics(FullInput()));
  for (const MetricDescription& metric : MetricTable()) {
    EXPECT_TRUE(shown.contains(std::string(metric.name))) << metric.name;
  }
  EXPECT_EQ(shown.size(), MetricTable().size());
}

TEST(Metrics, ValuesCarryTheirLabels) {
  const std::string text = RenderMetrics(FullInput());
  EXPECT_THAT(text, HasSubstr("\nsluice_tasks_created_total 12\n"));
  EXPECT_THAT(text, HasSubstr("\nsluice_tasks_ended_total{end=\"exhausted\"} 3\n"));
  EXPECT_THAT(text,
              HasSubstr("\nsluice_queue_tasks{queue=\"projects/p/locations/l/queues/q\"} 5\n"));
  EXPECT_THAT(text, HasSubstr("\nsluice_dispatch_responses_total{class=\"2xx\"} 4\n"));
  EXPECT_THAT(
      text, HasSubstr("\nsluice_rpcs_total{service=\"s\",method=\"CreateTask\",code=\"OK\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("\nsluice_build_info{version=\"1.2.3\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("\nsluice_pushes_total{outcome=\"timed_out\"} 9\n"));
  EXPECT_THAT(text, HasSubstr("\nsluice_subscription_dead_lettered_unread_total{subscription="
                              "\"projects/p/subscriptions/sub\"} 2\n"));
  EXPECT_THAT(text, Not(HasSubstr("GetTask")));
}

TEST(Metrics, HistogramsAreCumulativeAndInSeconds) {
  const std::string text = RenderMetrics(FullInput());
  const std::string series = "sluice_dispatch_duration_seconds_";
  EXPECT_THAT(text, HasSubstr(series + "bucket{outcome=\"response\",le=\"0.001\"} 0\n"));
  EXPECT_THAT(text, HasSubstr(series + "bucket{outcome=\"response\",le=\"0.0025\"} 2\n"));
  EXPECT_THAT(text, HasSubstr(series + "bucket{outcome=\"response\",le=\"+Inf\"} 3\n"));
  EXPECT_THAT(text, HasSubstr(series + "bucket{outcome=\"response\",le=\"0.1\"} 2\n"));
  EXPECT_THAT(text, HasSubstr(series + "bucket{outcome=\"response\",le=\"600\"} 2\n"));
  EXPECT_THAT(text, HasSubstr(series + "count{outcome=\"response\"} 3\n"));
  EXPECT_THAT(text, HasSubstr(series + "sum{outcome=\"response\"} 1.5\n"));
}

TEST(Metrics, QueuesBeyondTheMaximumAreOnlyCounted) {
  MetricsInput input;
  for (std::size_t i = 0; i < kQueuesShownMax + 2; ++i) {
    engine::NamedStats queue;
    queue.name = QueueName::Parse(fmt::format("projects/p/locations/l/queues/q{:05}", i)).value();
    input.queues.insert(input.queues.begin(), queue);
  }
  const std::string text = RenderMetrics(input);
  EXPECT_THAT(text, HasSubstr("\nsluice_queues_not_shown 2\n"));
  EXPECT_THAT(text, HasSubstr("queues/q00999\"}"));
  EXPECT_THAT(text, Not(HasSubstr("queues/q01000\"}")));
}

TEST(Metrics, BeyondTheMaximumThoseThatHaveWaitedLongestHaveTheGaugesForAlerts) {
  MetricsInput input;
  // Each has waited longer than the one before it.
  for (std::int64_t i = 0; i < 1200; ++i) {
    engine::NamedStats& queue = input.queues.emplace_back();
    queue.name = QueueName::Parse(fmt::format("projects/p/locations/l/queues/q{:04}", i)).value();
    queue.stats.next_schedule_time = absl::FromUnixSeconds(5000 - i);
    queue.state = i == 1150 ? core::QueueState::kPaused : core::QueueState::kRunning;
    queue.stats.keys.failing = i == 1000 || i == 1199 ? 1 : 0;
    core::SubscriptionStats& subscription = input.subscriptions.emplace_back();
    subscription.name = {"p", fmt::format("s{:04}", i)};
    subscription.oldest_unacked = absl::FromUnixSeconds(5000 - i);
  }
  const std::string text = RenderMetrics(input);
  const auto metrics_of = [&text](std::string_view id) {
    std::set<std::string> names;
    for (const absl::string_view line : absl::StrSplit(text, '\n')) {
      if (absl::StrContains(line, fmt::format("/{}\"", id)))
        names.emplace(line.substr(0, line.find('{')));
    }
    return names;
  };
  for (const char* id : {"q1000", "q1099", "q1199"}) {
    EXPECT_THAT(metrics_of(id), testing::ElementsAre("sluice_queue_failing_keys",
                                                     "sluice_queue_next_schedule_timestamp_seconds",
                                                     "sluice_queue_running"))
        << id;
  }
  for (const char* id : {"s1100", "s1199"}) {
    EXPECT_THAT(metrics_of(id),
                testing::ElementsAre("sluice_subscription_oldest_unacked_timestamp_seconds"))
        << id;
  }
  for (const char* id : {"q1001", "q1098", "q1150", "s1000", "s1099"})
    EXPECT_THAT(metrics_of(id), testing::IsEmpty()) << id;
}

TEST(RpcRecorder, CountsCallsByMethodAndCodeAndOpenCalls) {
  RpcRecorder rpcs({std::span<const front::Method>(kMethods)}, {});
  const std::uint64_t first = rpcs.Started(kMethods[0]);
  const std::uint64_t second = rpcs.Started(kMethods[1]);
  EXPECT_EQ(rpcs.open_count(), 2);
  rpcs.Finished(kMethods[0], first, absl::StatusCode::kOk);
  rpcs.Finished(kMethods[1], second, absl::StatusCode::kNotFound);
  const front::Method stranger{"x", "y", nullptr};
  rpcs.Finished(stranger, rpcs.Started(stranger), static_cast<absl::StatusCode>(99));
  EXPECT_EQ(rpcs.open_count(), 0);
  const std::vector<RpcStats> all = rpcs.Read();
  ASSERT_EQ(all.size(), 3u);
  EXPECT_EQ(all[0].by_code[0], 1u);
  EXPECT_EQ(all[1].by_code[static_cast<std::size_t>(absl::StatusCode::kNotFound)], 1u);
  EXPECT_EQ(all[2].method.name, "other");
  EXPECT_EQ(all[2].by_code[static_cast<std::size_t>(absl::StatusCode::kUnknown)], 1u);
}

}  // namespace
}  // namespace sluice::telemetry

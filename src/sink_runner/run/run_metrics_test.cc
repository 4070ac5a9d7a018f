// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/run_metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string_view>

#include "sink_runner/run/create_results.h"

namespace sluice::sink_runner::run_metrics_test {
namespace {

using ::testing::HasSubstr;

class RunMetricsTest : public ::testing::Test {
 protected:
  void Set(std::string_view gauge, std::int64_t value) {
    registry_.SetGauge(gauge, [value] { return value; });
  }
  void Pass(int seconds) { metrics_.Observe(now_ += std::chrono::seconds(seconds)); }

  sink::MetricRegistry registry_;
  RunStats stats_;
  RunMetrics metrics_{"q", &registry_, &stats_};
  SteadyTime now_;
};

TEST_F(RunMetricsTest, AnIdleRunIsNotStalledEvenIfItHoldsAFewRecords) {
  Set(kRecordsHeld, kStalledHeldRecords - 1);
  Pass(1);
  Pass(3600);
  EXPECT_EQ(metrics_.Problem(), "");
  EXPECT_THAT(metrics_.Text(), HasSubstr("\nsluice_sink_stalled_seconds{queue=\"q\"} 0\n"));
}

TEST_F(RunMetricsTest, WorkWithoutProgressIsAStallUntilARecordIsFinished) {
  for (const std::string_view work :
       {kRecordsCreating, kRecordsHeld, kSourceDown, std::string_view("writer.parkedTasks")}) {
    SCOPED_TRACE(work);
    Pass(1);
    Set(work, work == kRecordsHeld ? kStalledHeldRecords : 1);
    Pass(59);
    EXPECT_EQ(metrics_.Problem(), "");
    Pass(1);
    EXPECT_THAT(metrics_.Problem(), HasSubstr("no progress for 60 s"));
    EXPECT_THAT(metrics_.Text(), HasSubstr("\nsluice_sink_stalled_seconds{queue=\"q\"} 60\n"));
    registry_.GetCounter(kTasksCreated).Add();
    Pass(1);
    EXPECT_EQ(metrics_.Problem(), "");
    Set(work, 0);
  }
}

}  // namespace
}  // namespace sluice::sink_runner::run_metrics_test

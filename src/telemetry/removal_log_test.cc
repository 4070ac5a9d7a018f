// SPDX-License-Identifier: Apache-2.0
#include "telemetry/removal_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "env/virtual_clock.h"
#include "telemetry/logging.h"

namespace sluice::telemetry::removal_log_test {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using enum core::RemovalCause;

struct RemovalLogTest : ::testing::Test {
  env::VirtualClock clock{absl::UnixEpoch()};
  std::vector<std::string> lines;
  Logger log{LogLevel::kInfo, LogFormat::kText, clock,
             [this](std::string_view line) { lines.emplace_back(line); }};
  env::InlineExecutor writer;
  RemovalLog removals{&log, &writer, &clock};
};

TEST_F(RemovalLogTest, AMillionExpiriesAreTwoLinesThatAddUp) {
  for (int i = 0; i < 1000; ++i) removals.Record({kTaskExpired, "q", 1000});
  removals.Stop();
  EXPECT_THAT(
      lines,
      ElementsAre(EndsWith("WARN work_removed kind=task reason=expired resource=q count=1000"),
                  EndsWith("resource=q count=999000")));
}

TEST_F(RemovalLogTest, ResourcesBeyondTheLimitAreLoggedTogether) {
  for (std::size_t i = 0; i < kRemovalSubjectsMax + 5; ++i)
    removals.Record({kMessageExpired, std::to_string(i), 2});
  removals.Stop();
  ASSERT_EQ(lines.size(), kRemovalSubjectsMax + 1);
  EXPECT_THAT(lines.back(), EndsWith("resource=others count=10"));
  EXPECT_EQ(removals.RecentLosses().size(), kRemovalSubjectsMax);
}

TEST_F(RemovalLogTest, ARequestedRemovalIsNotALoss) {
  removals.Record({kTaskPurged, "q", 3});
  EXPECT_THAT(
      lines, ElementsAre(EndsWith("INFO work_removed kind=task reason=purged resource=q count=3")));
  EXPECT_TRUE(removals.RecentLosses().empty());
}

}  // namespace
}  // namespace sluice::telemetry::removal_log_test

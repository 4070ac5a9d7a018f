// SPDX-License-Identifier: Apache-2.0
#include "telemetry/warning_limiter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "env/virtual_clock.h"
#include "telemetry/logging.h"

namespace sluice::telemetry {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class WarningLimiterTest : public ::testing::Test {
 protected:
  void Warn(const std::string& subject) {
    warnings_.Warn(subject, [subject](Logger& log) { log.Warn("failed", {{"queue", subject}}); });
  }
  /// Lines since the last call, without their time.
  std::vector<std::string> Lines() {
    std::vector<std::string> lines;
    for (const std::string& line : lines_) lines.push_back(line.substr(line.find(' ') + 1));
    lines_.clear();
    return lines;
  }

  env::VirtualClock clock_{absl::UnixEpoch()};
  std::vector<std::string> lines_;
  Logger log_{LogLevel::kInfo, LogFormat::kText, clock_,
              [this](std::string_view line) { lines_.emplace_back(line); }};
  env::InlineExecutor inline_;
  WarningLimiter warnings_{"failures", "queue", &log_, &inline_};
};

TEST_F(WarningLimiterTest, TheFirstWarningOfASubjectIsLoggedAndTheOthersAreCounted) {
  for (int i = 0; i < 5; ++i) Warn("a");
  Warn("b");
  EXPECT_THAT(Lines(), ElementsAre("WARN failed queue=a", "WARN failed queue=b"));
  warnings_.Flush();
  EXPECT_THAT(Lines(), ElementsAre("WARN failures queue=a left_out=4"));
  Warn("a");
  EXPECT_THAT(Lines(), ElementsAre("WARN failed queue=a")) << "a new interval";
}

TEST_F(WarningLimiterTest, StopLogsTheRemainingCounts) {
  Warn("a");
  Warn("a");
  Lines();
  warnings_.Stop();
  EXPECT_THAT(Lines(), ElementsAre("WARN failures queue=a left_out=1"));
  warnings_.Stop();
  EXPECT_THAT(Lines(), IsEmpty());
  Warn("late");
  EXPECT_THAT(Lines(), ElementsAre("WARN failed queue=late"));
}

TEST_F(WarningLimiterTest, TooManySubjectsAreCountedTogether) {
  for (std::size_t i = 0; i < kWarningSubjectsMax + 3; ++i) Warn(std::to_string(i));
  EXPECT_THAT(Lines(), SizeIs(kWarningSubjectsMax));
  warnings_.Flush();
  EXPECT_THAT(Lines(), ElementsAre("WARN failures queue=others left_out=3"));
}

}  // namespace
}  // namespace sluice::telemetry

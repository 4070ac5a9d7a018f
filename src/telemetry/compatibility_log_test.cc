// SPDX-License-Identifier: Apache-2.0
#include "telemetry/compatibility_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "env/virtual_clock.h"

namespace sluice::telemetry {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class CompatibilityLogTest : public ::testing::Test {
 protected:
  env::VirtualClock clock_{absl::UnixEpoch()};
  std::vector<std::string> lines_;
  Logger log_{LogLevel::kInfo, LogFormat::kText, clock_,
              [this](std::string_view line) { lines_.emplace_back(line); }};
  env::InlineExecutor writer_;
  CompatibilityLog observer_{log_, writer_};
};

TEST_F(CompatibilityLogTest, ByDefaultEachRuleIsLoggedOnceAndNotApplied) {
  const Compatibility compatibility(false, &observer_);
  EXPECT_TRUE(compatibility.Refuse("valid", Status()).ok());
  EXPECT_TRUE(compatibility.Refuse("token", InvalidArgument("first")).ok());
  EXPECT_TRUE(compatibility.Refuse("token", InvalidArgument("second")).ok());
  EXPECT_FALSE(compatibility.Follow("header", "dropped"));
  EXPECT_FALSE(compatibility.Follow("header", "dropped"));
  EXPECT_THAT(lines_, ElementsAre(AllOf(HasSubstr("Google would refuse this"),
                                        HasSubstr("rule=token reason=first")),
                                  HasSubstr("rule=header reason=dropped")));
}

TEST_F(CompatibilityLogTest, InStrictModeRulesAreAppliedAndNotLogged) {
  const Compatibility compatibility(true, &observer_);
  EXPECT_EQ(compatibility.Refuse("token", InvalidArgument("first")), InvalidArgument("first"));
  EXPECT_TRUE(compatibility.Follow("header", "dropped"));
  EXPECT_THAT(lines_, IsEmpty());
}

}  // namespace
}  // namespace sluice::telemetry

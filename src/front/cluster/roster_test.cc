// SPDX-License-Identifier: Apache-2.0
#include "front/cluster/roster.h"

#include <gtest/gtest.h>

namespace sluice::front::cluster {
namespace {

constexpr auto kMoment = std::chrono::milliseconds(1);

class RosterTest : public ::testing::Test {
 protected:
  void Report(const std::string& address, std::int64_t behind, std::uint32_t format_max = 2) {
    roster_.Note({{address, "1.0", format_max}, 0, behind, now_});
  }

  env::MonotonicTime now_;
  Roster roster_;
};

TEST_F(RosterTest, ASuccessorIsPresentAndHasCaughtUp) {
  Report("a:1", kCaughtUpRecordsMax + 1);
  EXPECT_FALSE(roster_.CheckSuccessor("", now_).ok());
  Report("b:1", kCaughtUpRecordsMax);
  EXPECT_TRUE(roster_.CheckSuccessor("", now_).ok());
  EXPECT_FALSE(roster_.CheckSuccessor("a:1", now_).ok());
  EXPECT_TRUE(roster_.CheckSuccessor("b:1", now_ + kAbsentAfter).ok());
  EXPECT_FALSE(roster_.CheckSuccessor("b:1", now_ + kAbsentAfter + kMoment).ok());
}

TEST_F(RosterTest, AFormatWaitsForAllReportsAndForOldNodesToGo) {
  roster_.Open(now_);
  EXPECT_TRUE(absl::IsUnavailable(roster_.CheckFormat(2, now_)));
  Report("a:1", 0, 1);
  now_ += kAbsentAfter;
  EXPECT_TRUE(absl::IsFailedPrecondition(roster_.CheckFormat(2, now_)));
  EXPECT_TRUE(roster_.CheckFormat(1, now_).ok());
  EXPECT_TRUE(roster_.CheckFormat(2, now_ + kMoment).ok());
}

TEST_F(RosterTest, SilentNodesAreForgotten) {
  for (std::size_t i = 0; i <= kStandbysMax; ++i) {
    now_ += kMoment;
    Report(std::to_string(i), 0);
  }
  ASSERT_EQ(roster_.List(now_).size(), kStandbysMax);
  EXPECT_EQ(roster_.List(now_).front().node.address, "1");
  EXPECT_EQ(roster_.List(now_ + kForgottenAfter).size(), 1u);
}

}  // namespace
}  // namespace sluice::front::cluster

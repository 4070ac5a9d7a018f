// SPDX-License-Identifier: Apache-2.0
#include "env/warnings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

namespace sluice::env {
namespace {

class WarningsTest : public testing::Test {
 protected:
  std::vector<std::string> passed_;
  Warnings warnings_{[this](std::string_view text) { passed_.emplace_back(text); }};
  const env::MonotonicTime start_{};
};

TEST_F(WarningsTest, ARepetitionIsPassedOnOnceAPeriod) {
  warnings_.Add("down for 1 ms", start_);
  warnings_.Add("down for 20 ms", start_ + Warnings::kPeriod / 2);
  warnings_.Add("slow", start_ + Warnings::kPeriod / 2);
  warnings_.Add("down for 300 ms", start_ + Warnings::kPeriod);
  warnings_.Close();
  warnings_.Add("late", start_ + Warnings::kPeriod);
  EXPECT_THAT(passed_, testing::ElementsAre("down for 1 ms", "slow", "down for 300 ms"));
}

TEST_F(WarningsTest, DifferentOnesAreLimitedToo) {
  for (std::size_t i = 0; i <= Warnings::kKindsMax; ++i) warnings_.Add(std::string(i, 'x'), start_);
  EXPECT_EQ(passed_.size(), Warnings::kKindsMax);
}

}  // namespace
}  // namespace sluice::env

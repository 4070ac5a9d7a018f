// SPDX-License-Identifier: Apache-2.0
#include "env/posix/cpu_times.h"

#include <gtest/gtest.h>

namespace sluice::env::cpu_times_test {
namespace {

TEST(CpuTimes, WaitingForIoIsIdleAndGuestsCountOnce) {
  const auto times = ParseCpuTimes(
      "cpu  100 1 20 300 40 2 3 4 50 0\ncpu0 1 1 1 1 1 1 1 1 1 1\ncpu1 1 1 1 1 1 1 1 1 1 1\n"
      "intr 5\n");
  ASSERT_TRUE(times.has_value());
  EXPECT_EQ(times->idle, 340u);
  EXPECT_EQ(times->total, 470u);
  EXPECT_EQ(times->cores, 2);
}

TEST(CpuTimes, OtherTextHasNone) {
  for (const char* text : {"", "cpu 1 2 3\n", "intr 1 2 3 4 5 6 7 8\n"}) {
    EXPECT_FALSE(ParseCpuTimes(text).has_value()) << text;
  }
}

TEST(CpuTimes, ScarcityDependsOnIdleCoresAndNotOnTheirShare) {
  EXPECT_TRUE(IsCpuScarce({}, {.idle = 60, .total = 200, .cores = 2}));
  EXPECT_FALSE(IsCpuScarce({}, {.idle = 70, .total = 200, .cores = 2}));
  EXPECT_FALSE(IsCpuScarce({}, {.idle = 70, .total = 6400, .cores = 64}));
  EXPECT_TRUE(IsCpuScarce({}, {.idle = 30, .total = 100, .cores = 1}));
  EXPECT_FALSE(IsCpuScarce({}, {.idle = 40, .total = 100, .cores = 1}));
  EXPECT_FALSE(IsCpuScarce({}, {.cores = 2})) << "the counters of some sandboxes stand still";
}

}  // namespace
}  // namespace sluice::env::cpu_times_test

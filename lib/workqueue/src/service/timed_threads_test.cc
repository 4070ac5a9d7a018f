// SPDX-License-Identifier: Apache-2.0
#include "service/timed_threads.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <latch>
#include <vector>

namespace sluice::workqueue::timed_threads_test {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

TEST(TimedThreads, FunctionsThatWaitForEachOtherRunAtTheSameTime) {
  constexpr int kThreads = 4;
  std::latch all(kThreads);
  TimedThreads threads(kThreads);
  for (int i = 0; i < kThreads; ++i) threads.Run([&] { all.arrive_and_wait(); });
  all.wait();
}

TEST(TimedThreads, EarlierFunctionOvertakesOneThatWaits) {
  std::latch early(1);
  std::atomic<bool> is_late_done = false;
  {
    TimedThreads threads(1);
    threads.Run([&] { is_late_done = true; }, steady_clock::now() + hours(1));
    threads.Run([&] { early.count_down(); }, steady_clock::now() + milliseconds(1));
    early.wait();
    EXPECT_FALSE(is_late_done);
  }
  EXPECT_TRUE(is_late_done);  // at the end, without its hour
}

TEST(TimedThreads, FunctionsAddedDuringTheEndRunToo) {
  std::atomic<int> runs = 0;
  {
    TimedThreads threads(2);
    threads.Run(
        [&] {
          ++runs;
          threads.Run([&] { ++runs; }, steady_clock::now() + hours(1));
        },
        steady_clock::now() + hours(1));
  }
  EXPECT_EQ(runs, 2);
}

TEST(TimedThreads, FunctionsOfOneTimeKeepTheirOrder) {
  std::vector<int> order;
  {
    TimedThreads threads(1);
    for (int i = 0; i < 100; ++i) threads.Run([&order, i] { order.push_back(i); });
  }
  ASSERT_EQ(order.size(), 100u);
  for (int i = 0; i < 100; ++i) EXPECT_EQ(order[static_cast<std::size_t>(i)], i);
}

}  // namespace
}  // namespace sluice::workqueue::timed_threads_test

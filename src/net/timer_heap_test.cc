// SPDX-License-Identifier: Apache-2.0
#include "net/timer_heap.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <random>
#include <utility>

namespace sluice::net {
namespace {

env::MonotonicTime At(int ms) { return env::MonotonicTime(std::chrono::milliseconds(ms)); }

class TestTimer final : public Timer {
 public:
  explicit TestTimer(std::function<void()> function) : function_(std::move(function)) {}
  void OnTimer() override { function_(); }

 private:
  const std::function<void()> function_;
};

TEST(TimerHeap, TimersFireInOrderAndClearedOnesDoNot) {
  constexpr std::uint32_t kSeed = 7;
  std::mt19937 random(kSeed);
  TimerHeap heap;
  std::vector<int> happened;
  std::deque<TestTimer> timers;
  std::vector<int> expected;
  for (int i = 0; i < 500; ++i) {
    const int ms = static_cast<int>(random() % 300);
    timers.emplace_back([&happened, ms] { happened.push_back(ms); });
    heap.Set(&timers.back(), At(1000));
    heap.Set(&timers.back(), At(ms));
    expected.push_back(ms);
  }
  for (std::size_t i = 0; i < timers.size(); i += 3) {
    heap.Clear(&timers[i]);
    EXPECT_FALSE(timers[i].IsSet());
    expected[i] = -1;
  }
  std::erase(expected, -1);
  std::sort(expected.begin(), expected.end());
  EXPECT_EQ(heap.next(), At(expected.front()));
  heap.RunDue(At(150));
  const auto due = std::upper_bound(expected.begin(), expected.end(), 150);
  EXPECT_EQ(happened, std::vector<int>(expected.begin(), due)) << "seed " << kSeed;
  heap.RunDue(At(300));
  EXPECT_EQ(happened, expected) << "seed " << kSeed;
  EXPECT_EQ(heap.next(), env::MonotonicTime::max());
}

TEST(TimerHeap, ATimerMayClearAndSetOthersWhenItFires) {
  TimerHeap heap;
  int count = 0;
  TestTimer second([&] { count += 10; });
  TestTimer third([&] { ++count; });
  TestTimer first([&] {
    heap.Clear(&second);
    heap.Set(&third, At(2));
  });
  heap.Set(&first, At(1));
  heap.Set(&second, At(1));
  heap.RunDue(At(2));
  EXPECT_EQ(count, 1);
}

}  // namespace
}  // namespace sluice::net

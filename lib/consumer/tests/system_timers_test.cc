// SPDX-License-Identifier: Apache-2.0
#include "system_timers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <memory>
#include <vector>

namespace sluice::consumer {
namespace {

TEST(SystemTimers, FunctionsRunInTheOrderOfTheirTimes) {
  SystemTimers timers;
  const env::MonotonicTime begin = timers.Now();
  std::vector<int> ran;
  std::promise<env::MonotonicTime> last;
  timers.At(env::After(begin, absl::Milliseconds(30)), [&] {
    ran.push_back(3);
    last.set_value(timers.Now());
  });
  timers.At(env::After(begin, absl::Milliseconds(10)), [&] { ran.push_back(1); });
  timers.At(env::After(begin, absl::Milliseconds(10)), [&] { ran.push_back(2); });
  EXPECT_GE(last.get_future().get(), env::After(begin, absl::Milliseconds(30)));
  EXPECT_THAT(ran, ::testing::ElementsAre(1, 2, 3));
}

TEST(SystemTimers, FunctionsThatAreLeftDoNotRun) {
  bool has_run = false;
  const auto captured = std::make_shared<int>();
  {
    SystemTimers timers;
    timers.At(env::MonotonicTime::max(), [&has_run, captured] { has_run = true; });
    EXPECT_EQ(captured.use_count(), 2);
  }
  EXPECT_FALSE(has_run);
  EXPECT_EQ(captured.use_count(), 1);
}

TEST(SystemTimers, AFunctionCanDestroyThem) {
  auto timers = std::make_unique<SystemTimers>();
  std::promise<void> destroyed;
  timers->At(timers->Now(), [&] {
    timers.reset();
    destroyed.set_value();
  });
  destroyed.get_future().wait();
  EXPECT_EQ(timers, nullptr);
}

TEST(SystemTimers, FunctionsThatAreDueAtDestructionDoNotRun) {
  auto timers = std::make_unique<SystemTimers>();
  bool has_run = false;
  std::promise<void> destroyed;
  timers->At(timers->Now(), [&] {
    timers->At(timers->Now(), [&] { has_run = true; });
    timers.reset();
    destroyed.set_value();
  });
  destroyed.get_future().wait();
  EXPECT_FALSE(has_run);
}

}  // namespace
}  // namespace sluice::consumer

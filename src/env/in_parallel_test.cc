// SPDX-License-Identifier: Apache-2.0
#include "env/in_parallel.h"

#include <gtest/gtest.h>

#include <atomic>
#include <barrier>
#include <vector>

namespace sluice::env {
namespace {

TEST(InParallel, CallsOnceForEachIndex) {
  for (const std::size_t calls_max : {1, 3, 200}) {
    std::vector<std::atomic<int>> calls(100);
    InParallel(calls.size(), calls_max, [&](std::size_t i) { ++calls[i]; });
    for (const std::atomic<int>& count : calls) EXPECT_EQ(count, 1);
  }
  InParallel(0, 4, [](std::size_t) { FAIL(); });
}

TEST(InParallel, CallsDoNotWaitForEachOther) {
  constexpr int kCalls = 4;
  std::barrier together(kCalls);  // would wait for ever if there were fewer at a time
  InParallel(kCalls, kCalls, [&](std::size_t) { together.arrive_and_wait(); });
}

}  // namespace
}  // namespace sluice::env

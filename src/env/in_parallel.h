// SPDX-License-Identifier: Apache-2.0
#pragma once

// Makes many blocking calls on a few threads.
//
// Threading: any thread; returns when all calls have. The caller makes calls too, and the other
// threads inherit its name and priority.

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <thread>
#include <vector>

namespace sluice::env {

/// Calls `each` with 0 to `count` - 1, in about this order, at most `calls_max` at the same time.
template <typename Each>
void InParallel(std::size_t count, std::size_t calls_max, const Each& each) {
  std::atomic<std::size_t> next = 0;
  const auto work = [&] {
    for (std::size_t i = next++; i < count; i = next++) each(i);
  };
  std::vector<std::jthread> others;
  for (std::size_t i = 1; i < std::min(count, calls_max); ++i) others.emplace_back(work);
  work();
}

}  // namespace sluice::env

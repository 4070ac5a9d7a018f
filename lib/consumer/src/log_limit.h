// SPDX-License-Identifier: Apache-2.0
#pragma once

// Passes on a limited number of lines a second, since a fault may concern every message.
//
// Threading: any thread.

#include <fmt/format.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <mutex>
#include <string_view>

#include "sluice/env/system.h"

namespace sluice::consumer {

class LogLimit {
 public:
  explicit LogLimit(std::function<void(std::string_view)> log) : log_(std::move(log)) {}

  void operator()(std::string_view line) {
    std::size_t left_out = 0;
    {
      const std::lock_guard lock(mutex_);
      const env::MonotonicTime now = clock_.Now();
      if (now - since_ >= std::chrono::seconds(1)) {
        left_out = lines_ > kLinesPerSecond ? lines_ - kLinesPerSecond : 0;
        since_ = now;
        lines_ = 0;
      }
      if (++lines_ > kLinesPerSecond) return;
    }
    if (left_out > 0) log_(fmt::format("{} more lines were left out", left_out));
    log_(line);
  }

 private:
  static constexpr std::size_t kLinesPerSecond = 20;

  const std::function<void(std::string_view)> log_;
  const env::SteadyClock clock_;
  std::mutex mutex_;  // guards the rest
  env::MonotonicTime since_;
  std::size_t lines_ = 0;
};

}  // namespace sluice::consumer

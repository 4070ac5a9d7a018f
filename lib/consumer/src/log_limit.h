// SPDX-License-Identifier: Apache-2.0
#pragma once

// Limits the rate of log lines, since one fault may affect every message.
//
// Threading: any thread.

#include <fmt/format.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <string_view>
#include <utility>

#include "sluice/env/mutex.h"
#include "sluice/env/system.h"

namespace sluice::consumer {

class LogLimit {
 public:
  explicit LogLimit(std::function<void(std::string_view)> log) : log_(std::move(log)) {}

  void operator()(std::string_view line) {
    std::size_t suppressed = 0;
    {
      const env::MutexLock lock(mutex_);
      const env::MonotonicTime now = clock_.Now();
      if (now - since_ >= std::chrono::seconds(1)) {
        suppressed = lines_ > kLinesPerSecond ? lines_ - kLinesPerSecond : 0;
        since_ = now;
        lines_ = 0;
      }
      if (++lines_ > kLinesPerSecond) return;
    }
    if (suppressed > 0) log_(fmt::format("{} log lines were suppressed", suppressed));
    log_(line);
  }

 private:
  static constexpr std::size_t kLinesPerSecond = 20;

  const std::function<void(std::string_view)> log_;
  const env::SteadyClock clock_;
  env::Mutex mutex_;
  env::MonotonicTime since_ ABSL_GUARDED_BY(mutex_);
  std::size_t lines_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace sluice::consumer

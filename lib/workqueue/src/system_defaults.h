// SPDX-License-Identifier: Apache-2.0
#pragma once

// The system's clock, random source and sleep, for callers that pass none of their own.
//
// Threading: any thread.

#include <cstdint>
#include <functional>

#include "env/sleep.h"
#include "sluice/env/mutex.h"
#include "sluice/env/system.h"

namespace sluice::workqueue {

[[nodiscard]] inline const env::Clock& ClockOrSystem(const env::Clock* clock) {
  static const auto* const fallback = new env::SystemClock;  // outlives static destructors
  return clock != nullptr ? *clock : *fallback;
}

[[nodiscard]] inline std::function<void(Duration)> SleepOrSystem(
    std::function<void(Duration)> sleep) {
  if (sleep != nullptr) return sleep;
  return [](Duration span) { env::SleepFor(span); };
}

/// Makes a random source thread-safe.
class LockedRandom final : public env::Random {
 public:
  /// `source` must outlive this. Null: the system's.
  explicit LockedRandom(env::Random* source = nullptr) : source_(source) {}

  [[nodiscard]] std::uint64_t Bits() override {
    const env::MutexLock lock(mutex_);
    return source_ != nullptr ? source_->Bits() : system_.Bits();
  }

 private:
  env::Mutex mutex_;
  env::Random* const source_ ABSL_PT_GUARDED_BY(mutex_);
  env::SystemRandom system_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::workqueue

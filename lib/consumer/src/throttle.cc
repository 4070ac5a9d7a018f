// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "sluice/consumer/middlewares.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::consumer {
namespace {

/// A token bucket, kept as the time at which it will be full again.
class Throttler final : public Middleware {
 public:
  Throttler(double calls_per_second, std::size_t burst, Timers& timers)
      : interval_(absl::ToChronoNanoseconds(absl::Seconds(1 / calls_per_second))),
        span_(interval_ * static_cast<std::int64_t>(burst)),
        timers_(timers) {}

  Decision Before(Message& /*message*/) override {
    const env::MutexLock lock(mutex_);
    const env::MonotonicTime now = timers_.Now();
    full_at_ = std::max(full_at_, now) + interval_;
    return {.wait = std::max(absl::FromChrono(full_at_ - span_ - now), absl::ZeroDuration())};
  }

 private:
  const std::chrono::nanoseconds interval_;
  const std::chrono::nanoseconds span_;
  Timers& timers_;
  env::Mutex mutex_;
  env::MonotonicTime full_at_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

std::shared_ptr<Middleware> Throttle(double calls_per_second, std::size_t burst, Timers& timers) {
  SLUICE_CHECK(calls_per_second > 0 && burst > 0, "the rate and the burst must be positive");
  return std::make_shared<Throttler>(calls_per_second, burst, timers);
}

}  // namespace sluice::consumer

// SPDX-License-Identifier: Apache-2.0
#include "retry_backoff.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "env/backoff.h"

namespace sluice::consumer {
namespace {

constexpr Duration kRetryDelayMax = absl::Minutes(10);
// Twice as many as a receiver can delay at the same time.
constexpr std::size_t kRecentFailuresMax = 20'000;

}  // namespace

RetryBackoff::RetryBackoff(Duration delay_max) : delay_max_(std::min(delay_max, kRetryDelayMax)) {}

Duration RetryBackoff::AfterFailure(const Message& message, Duration first) {
  if (first == absl::ZeroDuration()) return first;
  const int failures = message.attempt() ? *message.attempt() : CountFailure(message.id());
  return env::BackoffPolicy{.initial = first, .max = delay_max_, .multiplier = 2}.Delay(failures);
}

int RetryBackoff::CountFailure(const std::string& message_id) {
  const env::MutexLock lock(mutex_);
  if (recent_.size() >= kRecentFailuresMax) older_ = std::exchange(recent_, {});
  int& failures = recent_[message_id];
  if (const auto earlier = older_.extract(message_id)) failures = earlier.mapped();
  return ++failures;
}

}  // namespace sluice::consumer

// SPDX-License-Identifier: Apache-2.0
#include "retry_backoff.h"

#include <algorithm>
#include <cstddef>
#include <utility>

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
  Duration delay = first;
  for (int i = 1; i < failures && delay < delay_max_; ++i) delay *= 2;
  return std::min(delay, delay_max_);
}

int RetryBackoff::CountFailure(const std::string& message_id) {
  const std::lock_guard lock(mutex_);
  if (recent_.size() >= kRecentFailuresMax) older_ = std::exchange(recent_, {});
  int& failures = recent_[message_id];
  if (const auto earlier = older_.extract(message_id)) failures = earlier.mapped();
  return ++failures;
}

}  // namespace sluice::consumer

// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/attempts/retry.h"

#include <algorithm>

#include "base/split_mix.h"
#include "sluice/status.h"

namespace sluice::core {

namespace {

// 9999-12-31T23:59:59Z, the end of protobuf's Timestamp.
constexpr std::int64_t kLatestSeconds = 253'402'300'799;

// A microsecond, doubled this often, is over a hundred thousand years.
constexpr std::int32_t kDoublingsMax = 62;

constexpr double kJitterShareMax = 0.2;

}  // namespace

Duration RetryBackoff(const RetryConfig& config, std::int32_t failed_attempts) {
  SLUICE_CHECK(failed_attempts >= 1, "no attempt failed");
  const std::int32_t retry = failed_attempts;
  const std::int32_t doublings = std::min({retry - 1, config.max_doublings, kDoublingsMax});
  // Multiplication of absl::Duration saturates.
  Duration backoff = config.min_backoff * (std::int64_t{1} << doublings);
  if (retry - 1 > config.max_doublings) {
    backoff *= std::int64_t{retry} - config.max_doublings;
  }
  return std::min(backoff, config.max_backoff);
}

Duration WithJitter(Duration backoff, Sequence task, std::int32_t failed_attempts) {
  const std::uint64_t hash = SplitMix(SplitMix(task) + static_cast<std::uint64_t>(failed_attempts));
  return backoff * (1 - kJitterShareMax * ToUnitInterval(hash));
}

Time RetryTime(Time from, Duration backoff) {
  return FloorToMicros(std::min(from + backoff, absl::FromUnixSeconds(kLatestSeconds)));
}

bool IsExhausted(const RetryConfig& config, const TaskProgress& progress, Time now) {
  const bool has_count_limit = config.max_attempts >= 0;
  const bool has_time_limit = config.max_retry_duration > absl::ZeroDuration();
  if (!has_count_limit && !has_time_limit) return false;
  if (!progress.first_dispatch_time.has_value()) return false;
  if (has_count_limit && progress.dispatch_count < config.max_attempts) return false;
  return !has_time_limit || now - *progress.first_dispatch_time >= config.max_retry_duration;
}

void AllowAnotherAttempt(const RetryConfig& config, Time now, TaskProgress* progress) {
  if (!IsExhausted(config, *progress, now)) return;
  if (config.max_retry_duration > absl::ZeroDuration()) {
    progress->first_dispatch_time = now;
  } else {
    progress->dispatch_count = std::max(0, config.max_attempts - 1);
  }
}

const RetryConfig& RetryConfigOf(const TaskBody& body, const QueueConfig& queue) {
  return body.retry.has_value() ? *body.retry : queue.retry;
}

}  // namespace sluice::core

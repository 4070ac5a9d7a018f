// SPDX-License-Identifier: Apache-2.0
#include "sluice/env/circuit_breaker.h"

#include <fmt/format.h>

#include <chrono>

#include "env/backoff.h"

namespace sluice::env {
namespace {

/// With the head start below and the callers' polling, a probe follows at least every 10 s.
constexpr BackoffPolicy kProbeBackoff{
    .initial = absl::Milliseconds(250), .max = absl::Seconds(8), .multiplier = 2};
/// An item that has never failed is the better probe, so the others wait this much longer.
constexpr auto kHeadStart = std::chrono::milliseconds(500);
constexpr std::size_t kFailedItemsMax = 10'000;

}  // namespace

bool CircuitBreaker::MayStart(std::string_view id, MonotonicTime now) {
  const MutexLock lock(mutex_);
  if (!IsPaused(now)) return true;
  if (now < (failed_.contains(id) ? probe_at_ + kHeadStart : probe_at_)) {
    holds_until_ = After(now, 8 * kPollInterval);
    return false;
  }
  probe_at_ = After(now, kProbeBackoff.Delay(++probes_));
  return true;
}

void CircuitBreaker::OnSuccess() {
  const MutexLock lock(mutex_);
  if (paused_at_.has_value()) {
    Log("resuming after a success");
    failed_.clear();  // these failures were not the fault of the items
  }
  paused_at_.reset();
  new_failures_ = 0;
  has_given_up_ = false;
}

Duration CircuitBreaker::OnFailure(std::string_view id, std::string_view reason,
                                   MonotonicTime now) {
  const MutexLock lock(mutex_);
  if (failed_.size() >= kFailedItemsMax) failed_.clear();
  if (failed_.emplace(id).second && ++new_failures_ == kFailuresToPause) {
    BeginPause(fmt::format("{} different attempts have failed in a row, the last with: {}",
                           kFailuresToPause, reason),
               now);
  }
  return IsPaused(now) ? absl::FromChrono(now - *paused_at_) : absl::ZeroDuration();
}

bool CircuitBreaker::Pause(std::string_view reason, MonotonicTime now) {
  const MutexLock lock(mutex_);
  BeginPause(reason, now);
  return IsPaused(now);
}

bool CircuitBreaker::IsHoldingWork(MonotonicTime now) const {
  const MutexLock lock(mutex_);
  return now < holds_until_;
}

void CircuitBreaker::BeginPause(std::string_view reason, MonotonicTime now) {
  if (paused_at_.has_value() || has_given_up_) return;
  paused_at_ = now;
  probes_ = 1;
  probe_at_ = After(now, kProbeBackoff.initial);
  Log(fmt::format("pausing, and probing at least every 10s: {}", reason));
}

bool CircuitBreaker::IsPaused(MonotonicTime now) {
  if (paused_at_.has_value() && now >= After(*paused_at_, options_.pause_max)) {
    paused_at_.reset();
    has_given_up_ = true;
    Log(fmt::format("resuming after {} without a success",
                    absl::FormatDuration(options_.pause_max)));
  }
  return paused_at_.has_value();
}

void CircuitBreaker::Log(std::string_view line) const {
  if (options_.log) options_.log(line);
}

}  // namespace sluice::env

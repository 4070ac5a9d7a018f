// SPDX-License-Identifier: Apache-2.0
#include "sluice/env/circuit_breaker.h"

#include <fmt/format.h>

#include <algorithm>

#include "env/backoff.h"

namespace sluice::env {
namespace {

/// With the head start below and the callers' polling, a probe follows at least every 10 s.
constexpr BackoffPolicy kProbeBackoff{
    .initial = absl::Milliseconds(250), .max = absl::Seconds(8), .multiplier = 2};
/// An untried item is the better probe, so no retry starts for this long after one.
constexpr Duration kHeadStart = absl::Milliseconds(500);
constexpr Duration kHoldMargin = absl::Seconds(2);
/// With fewer attempts, a reserve would leave too few probes to notice the end of an outage.
constexpr std::int64_t kAttemptsToReserve = 5;
/// Twice as many as a consumer holds back.
constexpr std::size_t kFailedItemsMax = 20'000;

}  // namespace

bool CircuitBreaker::IsPaused(MonotonicTime now) {
  const MutexLock lock(mutex_);
  return CheckPause(now);
}

CircuitBreaker::Admission CircuitBreaker::Classify(const Attempt& attempt,
                                                   MonotonicTime now) const {
  const MutexLock lock(mutex_);
  if (attempt.is_last()) {
    const bool is_reserved = attempt.number_max >= kAttemptsToReserve && paused_at_.has_value() &&
                             now < After(*paused_at_, kLastAttemptReserve);
    return is_reserved ? Admission::kReserved : Admission::kProbe;
  }
  const bool is_retry = attempt.number > 0 ? attempt.number > 1 : failed_.contains(attempt.id);
  return is_retry ? Admission::kProbe : Admission::kUntried;
}

bool CircuitBreaker::MaySkip(const Attempt& attempt, MonotonicTime now) const {
  if (attempt.number_max == 0 || attempt.number < attempt.number_max - 1) return true;
  const MutexLock lock(mutex_);
  return has_succeeded_ || !paused_at_.has_value() ||
         now >= After(*paused_at_, attempt.is_last() ? kLastAttemptReserve : kSkipDelay);
}

Duration CircuitBreaker::TimeInPauses(std::string_view id, MonotonicTime now) const {
  const MutexLock lock(mutex_);
  const auto item = failed_.find(id);
  if (item == failed_.end()) return TotalPaused(now) - earlier_pauses_;
  return TotalPaused(now) - std::min(item->second.paused_before, earlier_pauses_);
}

Duration CircuitBreaker::TotalPaused(MonotonicTime now) const {
  return earlier_pauses_ + (paused_at_ ? absl::FromChrono(now - *paused_at_) : Duration());
}

Duration CircuitBreaker::Admit(Admission admission, MonotonicTime now) {
  const MutexLock lock(mutex_);
  if (!CheckPause(now)) return absl::ZeroDuration();
  const MonotonicTime due = admission == Admission::kUntried ? untried_at_ : probe_at_;
  if (admission == Admission::kReserved || now < due) {
    holds_until_ = After(now, kHoldMargin);
    if (admission == Admission::kReserved) return kPollInterval;
    return std::min(absl::FromChrono(due - now), kPollInterval);
  }
  if (admission == Admission::kUntried) {
    untried_at_ = After(now, absl::Seconds(1) / kUntriedPerSecond);
    probe_at_ = std::max(probe_at_, After(now, kHeadStart));
  } else {
    probe_at_ = After(now, kProbeBackoff.Delay(++probes_));
  }
  return absl::ZeroDuration();
}

void CircuitBreaker::Refund(Admission admission, MonotonicTime now) {
  const MutexLock lock(mutex_);
  (admission == Admission::kUntried ? untried_at_ : probe_at_) = now;
}

bool CircuitBreaker::MayStart(std::string_view id, MonotonicTime now) {
  return Admit(Classify({.id = id}, now), now) == absl::ZeroDuration();
}

void CircuitBreaker::OnSuccess() {
  const MutexLock lock(mutex_);
  has_succeeded_ = true;
  if (paused_at_.has_value()) {
    Log("resuming after a success");
    ++resumptions_;
    // We are not told the time of a success, so the pause counts up to its last failure.
    earlier_pauses_ = TotalPaused(std::max(failed_at_, *paused_at_));
  }
  paused_at_.reset();
  new_failures_ = 0;
  has_given_up_ = false;
}

Duration CircuitBreaker::OnFailure(std::string_view id, std::string_view reason,
                                   MonotonicTime now) {
  const MutexLock lock(mutex_);
  if (failed_.size() >= kFailedItemsMax) failed_.clear();
  failed_at_ = now;
  // A failure before the last resumption may not have been the item's fault, so this one counts.
  const auto [item, is_first] = failed_.emplace(id, FailedItem{resumptions_, TotalPaused(now)});
  const bool is_new =
      is_first || std::exchange(item->second.resumptions, resumptions_) != resumptions_;
  if (is_new && ++new_failures_ == kFailuresToPause) {
    BeginPause(fmt::format("{} failures in a row (last: {})", kFailuresToPause, reason), now);
  }
  return CheckPause(now) ? absl::FromChrono(now - *paused_at_) : absl::ZeroDuration();
}

bool CircuitBreaker::Pause(std::string_view reason, MonotonicTime now) {
  const MutexLock lock(mutex_);
  BeginPause(reason, now);
  return CheckPause(now);
}

void CircuitBreaker::OnHolding(MonotonicTime now) {
  const MutexLock lock(mutex_);
  holds_until_ = After(now, kHoldMargin);
}

MonotonicTime CircuitBreaker::holds_until() const {
  const MutexLock lock(mutex_);
  return holds_until_;
}

void CircuitBreaker::BeginPause(std::string_view reason, MonotonicTime now) {
  if (paused_at_.has_value() || has_given_up_) return;
  paused_at_ = now;
  probes_ = 1;
  probe_at_ = After(now, kProbeBackoff.initial + kHeadStart);
  untried_at_ = now;
  Log(fmt::format("possible outage: {}; pausing retries until an attempt succeeds{}{}", reason,
                  options_.advice.empty() ? "" : "; ", options_.advice));
}

bool CircuitBreaker::CheckPause(MonotonicTime now) {
  if (paused_at_.has_value() && now >= After(*paused_at_, options_.pause_max)) {
    earlier_pauses_ += options_.pause_max;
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

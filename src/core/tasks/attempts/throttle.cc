// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/attempts/throttle.h"

namespace sluice::core {

namespace {

constexpr std::int32_t kTooManyRequests = 429;
constexpr std::int32_t kServiceUnavailable = 503;
constexpr double kShareOfHalving = 0.5;
constexpr double kShareOfSuccess = 0.05;
// A target with little traffic has too few successes to regain its rate step by step.
constexpr Duration kRecoverySpan = absl::Seconds(45);
constexpr double kOverloadShareMax = 0.2;
// With fewer recent attempts, chance would often take an overload share of 5 % above the maximum.
constexpr double kAttemptsBeforeDecay = 60;

}  // namespace

bool IsOverloaded(const AttemptOutcome& outcome, bool is_app_engine) {
  if (outcome.kind != AttemptOutcome::Kind::kResponse) return false;
  if (outcome.http_status == kServiceUnavailable) return true;
  return outcome.http_status == kTooManyRequests && !is_app_engine;
}

Duration RetryAfterOf(const AttemptOutcome& outcome, bool is_app_engine) {
  if (!IsOverloaded(outcome, is_app_engine)) return absl::ZeroDuration();
  return std::clamp(outcome.retry_after, absl::ZeroDuration(), kRetryAfterMax);
}

bool Throttle::CountAndDetectOverload(bool is_overloaded, Time now) {
  if (std::exchange(counted_at_, now) + kSampleSpan <= now) {
    attempts_ = 0;
    overloads_ = 0;
  } else if (attempts_ >= kAttemptsBeforeDecay && decayed_at_ + kHalvingInterval <= now) {
    decayed_at_ = now;
    attempts_ /= 2;
    overloads_ /= 2;
  }
  ++attempts_;
  if (!is_overloaded) return false;
  ++overloads_;
  return overloads_ > attempts_ * kOverloadShareMax;
}

bool Throttle::SampleAndDetectFailure(bool is_success, Time now) {
  if (sampled_ == 0 || sample_began_ + kSampleSpan <= now) {
    sample_began_ = now;
    sampled_ = 0;
    sampled_failures_ = 0;
  }
  ++sampled_;
  if (!is_success) ++sampled_failures_;
  if (sampled_ < kSampleAttempts) return false;
  sampled_ = 0;
  return sampled_failures_ * 2 > kSampleAttempts;
}

void Throttle::Overloaded(double configured, Duration retry_after, Time now) {
  if (retry_after > absl::ZeroDuration()) {
    paused_until_ = std::max(paused_until_, FloorToMicros(now + retry_after));
  }
  if (halved_at_ + kHalvingInterval > now) return;
  halved_at_ = now;
  recovered_at_ = absl::InfiniteFuture();
  const double rate =
      std::max(RateFor(configured) * kShareOfHalving, std::min(configured, kThrottledRateMin));
  share_ = std::min(1.0, rate / configured);
}

bool Throttle::Succeeded(Time now, bool is_full) {
  if (std::max(raised_at_, halved_at_) + kHalvingInterval > now) return false;
  raised_at_ = now;
  recovered_at_ = std::min(recovered_at_, now);
  const double increase = is_full ? kShareOfSuccess : std::min(share_, kShareOfSuccess);
  share_ = recovered_at_ + kRecoverySpan <= now ? 1 : std::min(1.0, share_ + increase);
  return true;
}

}  // namespace sluice::core

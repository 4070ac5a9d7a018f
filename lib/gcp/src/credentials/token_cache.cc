// SPDX-License-Identifier: Apache-2.0
#include "token_cache.h"

#include <algorithm>
#include <utility>

namespace sluice::gcp {
namespace {

// The metadata server returns the same token until five minutes before its expiry. An earlier
// renewal would be useless.
constexpr Duration kRenewAhead = absl::Seconds(225);
constexpr env::BackoffPolicy kBackoff{.initial = absl::Seconds(1), .max = absl::Seconds(60)};
constexpr std::size_t kWaitingMax = 100'000;
// Corrections of the wall clock that do not require a new token.
constexpr Duration kClockStep = absl::Minutes(1);

}  // namespace

TokenCache::TokenCache(net::EventLoop* loop, std::shared_ptr<TokenProvider> provider,
                       const env::Clock* clock, std::unique_ptr<env::Random> random)
    : loop_(loop),
      provider_(std::move(provider)),
      clock_(clock),
      random_(std::move(random)),
      requested_(clock->Read()),
      backoff_(kBackoff) {}

void TokenCache::Get(Done done) {
  StatusOr<std::string> result;
  {
    const env::MutexLock lock(mutex_);
    const env::ClockReading now = clock_->Read();
    const Duration left = TimeLeft(now);
    // A short-lived token is renewed after half of its life.
    const bool is_due = left <= std::min(kRenewAhead, token_.lifetime / 2);
    if (is_due && !is_renewing_ && now.passed >= next_renewal_) {
      is_renewing_ = true;
      loop_->Post([self = shared_from_this()] { self->Renew(); });
    }
    if (left > absl::ZeroDuration()) {
      result = token_.value;
    } else if (!is_renewing_) {
      result = error_;
    } else if (waiting_.size() < kWaitingMax) {
      waiting_.push_back(std::move(done));
      return;
    } else {
      result = Unavailable("too many calls ({}) are waiting for an access token", waiting_.size());
    }
  }
  done(std::move(result));
}

void TokenCache::Reject(std::string_view token) {
  const env::MutexLock lock(mutex_);
  if (token_.value == token) token_ = {};
}

Duration TokenCache::TimeLeft(const env::ClockReading& now) const {
  const Duration wall_age = now.wall - requested_.wall;
  // Signed tokens have times. With the clock set back, they would come from the future.
  if (token_.value.empty() || wall_age < -kClockStep) return absl::ZeroDuration();
  return token_.lifetime - std::max(wall_age, now.passed - requested_.passed);
}

void TokenCache::Renew() {
  provider_->Fetch([self = shared_from_this(), requested = clock_->Read()](auto token) {
    self->OnRenewed(requested, std::move(token));
  });
}

void TokenCache::OnRenewed(const env::ClockReading& requested, StatusOr<AccessToken> token) {
  std::vector<Done> waiting;
  StatusOr<std::string> result;
  {
    const env::MutexLock lock(mutex_);
    is_renewing_ = false;
    waiting.swap(waiting_);
    if (token.ok()) {
      token_ = *std::move(token);
      requested_ = requested;
      backoff_.Reset();
      next_renewal_ = -absl::InfiniteDuration();
      result = token_.value;
    } else {
      // Calls may be retried, whatever the cause.
      error_ = Unavailable("{}", Message(token.status()));
      next_renewal_ = clock_->Read().passed + backoff_.Next(*random_);
      result = error_;
    }
  }
  for (const Done& done : waiting) done(result);
}

}  // namespace sluice::gcp

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Keeps the access token of one provider and renews it ahead of its expiry, by one request at a
// time. While the old token is valid, calls get it at once, and a failed renewal has no effect on
// them. Without a valid token, calls wait for the renewal; after a failure, they get its cause
// until the next attempt, which follows after an exponential backoff.
//
// Nothing happens without calls: an idle client requests no tokens.
//
// Threading: Get from any thread.
// Ownership: shared; a renewal in flight keeps the cache alive. Loop and clock outlive it.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "env/backoff.h"
#include "net/event_loop.h"
#include "sluice/env/clock.h"
#include "sluice/env/mutex.h"
#include "sluice/env/random.h"
#include "sluice/status.h"
#include "sluice/time.h"
#include "token_provider.h"

namespace sluice::gcp {

class TokenCache : public std::enable_shared_from_this<TokenCache> {
 public:
  using Done = std::function<void(StatusOr<std::string>)>;

  /// The provider is used on the loop's thread.
  TokenCache(net::EventLoop* loop, std::shared_ptr<TokenProvider> provider, const env::Clock* clock,
             std::unique_ptr<env::Random> random);

  /// Calls `done` once: at once on the calling thread, or later on the loop's. Errors: UNAVAILABLE
  /// with the cause.
  void Get(Done done);
  /// Forgets the token if it is still this one.
  void Reject(std::string_view token);
  [[nodiscard]] const TokenProvider& provider() const { return *provider_; }

 private:
  void Renew();
  void OnRenewed(const env::ClockReading& requested, StatusOr<AccessToken> token);
  /// How long the token is still valid at `now`; zero or less without one.
  [[nodiscard]] Duration TimeLeft(const env::ClockReading& now) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  net::EventLoop* const loop_;
  const std::shared_ptr<TokenProvider> provider_;
  const env::Clock* const clock_;

  env::Mutex mutex_;
  std::unique_ptr<env::Random> random_ ABSL_GUARDED_BY(mutex_);
  AccessToken token_ ABSL_GUARDED_BY(mutex_);            // empty before the first
  env::ClockReading requested_ ABSL_GUARDED_BY(mutex_);  // when the token was requested
  Status error_ ABSL_GUARDED_BY(mutex_);                 // of the last renewal
  // In ClockReading::passed.
  Duration next_renewal_ ABSL_GUARDED_BY(mutex_) = -absl::InfiniteDuration();
  env::Backoff backoff_ ABSL_GUARDED_BY(mutex_);
  bool is_renewing_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<Done> waiting_ ABSL_GUARDED_BY(mutex_);  // for the renewal
};

}  // namespace sluice::gcp

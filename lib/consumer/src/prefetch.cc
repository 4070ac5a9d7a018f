// SPDX-License-Identifier: Apache-2.0
#include "prefetch.h"

#include <algorithm>

namespace sluice::consumer {
namespace {

// Several round trips to a remote service.
constexpr Duration kHorizonMax = absl::Milliseconds(500);
// The limit shrinks when the prefetched work exceeds the horizon by this factor.
constexpr int kTolerance = 4;
// A few fast messages do not prove that all are fast: a step is at most this factor, and needs
// this many messages or kTolerance horizons of work.
constexpr std::int64_t kGrowthMax = 8;
constexpr Duration kHoldAfterShrinking = absl::Seconds(30);
// Twice the limit is two calls for each worker; the rest is a margin.
constexpr double kCallsPerDrain = 2.5;

}  // namespace

Prefetch::Prefetch(std::int64_t messages_max, std::size_t batch, Duration drain)
    : messages_max_(messages_max),
      batch_(static_cast<std::int64_t>(batch)),
      drain_(absl::ToDoubleSeconds(drain)),
      horizon_(absl::ToDoubleSeconds(std::min(kHorizonMax, drain / (2 * kTolerance)))) {}

void Prefetch::SetWorkers(std::size_t workers) { workers_ = static_cast<std::int64_t>(workers); }

std::int64_t Prefetch::limit_min() const { return std::min(workers_ * batch_, messages_max_); }

std::int64_t Prefetch::limit() const {
  return limit_min() + std::min(ahead_, messages_max_ - limit_min());
}

void Prefetch::OnBegin(When now) {
  if (running_++ == 0) busy_since_ = now;
}

void Prefetch::OnEnd(When now, When begun, std::size_t messages) {
  --running_;
  ++window_.calls;
  window_.messages += static_cast<std::int64_t>(messages);
  window_.occupied += now - begun;
  window_.busy += now - busy_since_;
  busy_since_ = now;
  // The first counts where ordering keys leave workers idle, the second where many end together.
  const Seconds elapsed = std::max(window_.busy, window_.occupied / static_cast<double>(workers_));
  const bool is_complete =
      window_.messages >= std::max(limit(), kGrowthMax) || elapsed >= kTolerance * horizon_;
  if (is_complete || !has_decided_) {
    is_strict_ = window_.occupied * kCallsPerDrain >= drain_ * static_cast<double>(window_.calls);
  }
  if (is_complete) Decide(elapsed, now);
}

void Prefetch::Reset() {
  ahead_ = 0;
  is_strict_ = true;
  has_decided_ = false;
  window_ = {};
}

void Prefetch::Decide(Seconds elapsed, When now) {
  const Seconds per_message = elapsed / static_cast<double>(window_.messages);
  window_ = {};
  has_decided_ = true;
  const std::int64_t ahead_max = std::min(limit() * kGrowthMax, messages_max_) - limit_min();
  const std::int64_t wanted =
      per_message * static_cast<double>(ahead_max) < horizon_
          ? ahead_max
          : static_cast<std::int64_t>(horizon_ / std::max(per_message, Seconds(1e-9)));
  if (per_message * static_cast<double>(ahead_) > kTolerance * horizon_) {
    ahead_ = wanted;
    grow_at_ = env::After(now, kHoldAfterShrinking);
  } else if (now >= grow_at_ && limit_min() + wanted >= std::min(2 * limit(), messages_max_)) {
    ahead_ = wanted;
  }
}

}  // namespace sluice::consumer

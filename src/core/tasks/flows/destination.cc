// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/destination.h"

#include <algorithm>

namespace sluice::core {
namespace {

constexpr double kDestinationRateMin = 1;
// If one endpoint of a host is broken, the host fails the same share of its requests at any rate.
// Halving would then never stop, and starve the endpoints that work. So a host keeps this share of
// the queue's rate until it has failed for kWorkingSpan without any success.
constexpr double kWorkingShareMin = 0.05;
constexpr Duration kWorkingSpan = absl::Seconds(10);
// A success after a refusal raises a host's score, and any other success lowers it by one. The
// threshold is out of reach for a host that refuses 5 % of its requests at random. The maximum
// carries a host through the seconds without refusals that follow each halving of its rate.
constexpr int kScoreAfterRefusal = 8;
constexpr int kRateLimitedScore = 40;
constexpr int kRateLimitScoreMax = 300;

}  // namespace

void Destination::ExpireThrottle(std::uint64_t generation, Time now) {
  const bool is_reset = std::exchange(backoff_generation, generation) != generation;
  if (is_reset || (throttle.is_slow() && failed_at + kSampleSpan <= now)) throttle = {};
}

bool Destination::works() const {
  return failed_at < probes.last_success().value_or(absl::InfinitePast()) + kWorkingSpan;
}

void Destination::CountFirstSuccess(bool was_refused, Time now) {
  if (!was_refused) accepted_at = now;
  rate_limit_score =
      std::clamp(rate_limit_score + (was_refused ? kScoreAfterRefusal : -1), 0, kRateLimitScoreMax);
}

bool Destination::is_rate_limited() const { return rate_limit_score >= kRateLimitedScore; }

double Destination::ThrottledRate(double queue_rate) const {
  const double working_rate = works() ? queue_rate * kWorkingShareMin : 0;
  return std::max({throttle.RateFor(queue_rate), working_rate, kDestinationRateMin});
}

Time Destination::NextSendTime(double queue_rate) const {
  if (!throttle.is_slow()) return sent_at;
  return sent_at + absl::Ceil(absl::Seconds(1 / ThrottledRate(queue_rate)), absl::Microseconds(1));
}

std::shared_ptr<Destination> Destinations::Find(Incarnation queue, std::string name) {
  if (all_.size() >= sweep_size_) {
    absl::erase_if(all_, [](const auto& entry) {
      return !std::exchange(entry.second->is_used, false) && entry.second.use_count() == 1;
    });
    sweep_size_ = all_.size() + kSweepInterval;
  }
  std::shared_ptr<Destination>& found = all_[{queue, std::move(name)}];
  if (found == nullptr) found = std::make_shared<Destination>();
  found->is_used = true;
  return found;
}

}  // namespace sluice::core

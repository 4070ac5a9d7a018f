// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/destination.h"

#include <algorithm>

#include "core/tasks/attempts/throttle.h"

namespace sluice::core {
namespace {

constexpr std::size_t kFailedKeysToThrottle = 3;
constexpr Duration kDestinationGapMax = absl::Seconds(1);

}  // namespace

void DestinationThrottle::Failed(std::string_view key, bool is_overloaded, double queue_rate,
                                 Time now) {
  Expire(now);
  failed_at_ = now;
  if (failed_keys_.size() < kFailedKeysToThrottle && std::ranges::count(failed_keys_, key) == 0)
    failed_keys_.emplace_back(key);
  if (++failures_ < kSampleAttempts && !is_overloaded) return;
  if (failed_keys_.size() < kFailedKeysToThrottle || halved_at_ + kHalvingInterval > now) return;
  halved_at_ = now;
  failures_ = 0;
  const Duration doubled = 2 * std::max(gap_, absl::Seconds(1 / queue_rate));
  gap_ = absl::Ceil(std::min(doubled, kDestinationGapMax), absl::Microseconds(1));
}

void DestinationThrottle::Expire(Time now) {
  if (failed_at_ != absl::InfinitePast() && failed_at_ + kSampleSpan <= now) *this = {};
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

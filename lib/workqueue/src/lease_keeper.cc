// SPDX-License-Identifier: Apache-2.0
#include "lease_keeper.h"

#include <algorithm>

#include "env/sleep.h"
#include "sluice/workqueue/key_metadata.h"

namespace sluice::workqueue {
namespace {

constexpr int kRefreshesInLease = 3;
constexpr int kRetriesInInterval = 4;
// A refresh is how a run learns that its key was taken, so long leases need frequent ones, too.
constexpr Duration kRefreshIntervalMax = absl::Seconds(20);
constexpr Duration kRefreshTimeMin = absl::Seconds(1);

// Expiries are whole seconds. They are rounded down, except for leases too short to spare a second.
constexpr Duration kRounding = absl::Seconds(1);
constexpr Duration kRoundedDownFrom = absl::Seconds(10);

// A run has this long to end after it was told (Run::lost).
constexpr Duration kStopTime = absl::Seconds(1);
// For delays in scheduling, and for clocks of other processes that are ahead: a twelfth of the
// lease.
constexpr int kSlackShare = 12;
constexpr Duration kSlackMin = absl::Milliseconds(500);
constexpr Duration kSlackMax = absl::Seconds(5);
// The watcher sleeps no longer: leases are added meanwhile, and the machine may be suspended.
constexpr Duration kWatchIntervalMax = absl::Milliseconds(250);

Duration UsablePartOf(Duration lease) {
  const Duration rounding = lease < kRoundedDownFrom ? absl::ZeroDuration() : kRounding;
  return lease - rounding - kStopTime - std::clamp(lease / kSlackShare, kSlackMin, kSlackMax);
}

}  // namespace

Time LeaseExpiry(Time now, Duration lease) {
  const Duration exact = now + lease - absl::UnixEpoch();
  return absl::UnixEpoch() +
         (lease < kRoundedDownFrom ? absl::Ceil(exact, kRounding) : absl::Floor(exact, kRounding));
}

LeaseKeeper::LeaseKeeper(Context* context, int threads)
    : context_(*context),
      usable_(UsablePartOf(context->options.lease)),
      interval_(std::min({context->options.lease / kRefreshesInLease, kRefreshIntervalMax,
                          usable_ - kRefreshTimeMin})),
      retry_interval_(interval_ / kRetriesInInterval) {
  for (int i = 0; i < threads; ++i) {
    threads_.emplace_back([this](const std::stop_token& stop) { Run(stop); });
  }
  if (threads > 0) threads_.emplace_back([this](const std::stop_token& stop) { Watch(stop); });
}

LeaseKeeper::~LeaseKeeper() = default;  // stops and joins the threads first

std::shared_ptr<LeaseKeeper::Lease> LeaseKeeper::Keep(const Object& claimed, Duration claimed_at) {
  auto lease = std::make_shared<Lease>();
  lease->name = claimed.name;
  lease->generation = claimed.version.generation;
  lease->due = claimed_at + interval_;
  lease->end = claimed_at + usable_;
  if (context_.Elapsed() >= lease->end) {
    lease->lost.request_stop();
    return lease;
  }
  const env::MutexLock lock(mutex_);
  leases_.insert(lease);
  all_.insert(lease);
  return lease;
}

void LeaseKeeper::Release(const std::shared_ptr<Lease>& lease) {
  const env::MutexLock lock(mutex_);
  lease->is_released = true;
  refreshed_.Wait(mutex_, [&] { return !lease->is_refreshing; });
  leases_.erase(lease);
  all_.erase(lease);
}

Duration LeaseKeeper::RefreshDue() {
  const env::MutexLock lock(mutex_);
  while (!leases_.empty()) {
    const std::shared_ptr<Lease> first = *leases_.begin();
    if (const Duration left = first->due - context_.Elapsed(); left > absl::ZeroDuration())
      return left;
    leases_.erase(leases_.begin());
    if (!first->lost.stop_requested()) Refresh(first);
  }
  return absl::InfiniteDuration();
}

void LeaseKeeper::Refresh(const std::shared_ptr<Lease>& lease) {
  lease->is_refreshing = true;
  mutex_.unlock();
  const Duration sent = context_.Elapsed();
  const Time end = LeaseExpiry(context_.store.Now(), context_.options.lease);
  // Only the generation: a refresh whose reply was lost has changed the metageneration.
  const Status status = context_.store
                            .Patch(lease->name, {.generation = lease->generation},
                                   {{std::string(kLeaseExpiration), FormatWholeSeconds(end)}})
                            .status();
  if (IsLost(status)) lease->is_taken = true;
  const Duration now = context_.Elapsed();
  const bool is_lost = lease->lost.stop_requested() || IsLost(status) ||
                       (!status.ok() && now + retry_interval_ >= lease->end);
  // Runs the callbacks of the run, which may take locks of their own.
  if (is_lost) lease->lost.request_stop();
  mutex_.lock();
  lease->is_refreshing = false;
  if (status.ok()) lease->end = sent + usable_;
  lease->due = status.ok() ? sent + interval_ : now + retry_interval_;
  if (!is_lost && !lease->is_released) leases_.insert(lease);
  refreshed_.NotifyAll();
}

Duration LeaseKeeper::EndExpired() {
  Duration next_end = absl::InfiniteDuration();
  std::vector<std::shared_ptr<Lease>> expired;
  {
    const env::MutexLock lock(mutex_);
    const Duration now = context_.Elapsed();
    for (const std::shared_ptr<Lease>& lease : all_) {
      if (now >= lease->end) {
        expired.push_back(lease);
      } else {
        next_end = std::min(next_end, lease->end);
      }
    }
  }
  // Runs the callbacks of the runs, as above.
  for (const std::shared_ptr<Lease>& lease : expired) lease->lost.request_stop();
  return next_end - context_.Elapsed();
}

void LeaseKeeper::Watch(const std::stop_token& stop) {
  while (!stop.stop_requested()) env::SleepFor(std::min(EndExpired(), kWatchIntervalMax), stop);
}

void LeaseKeeper::Run(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    // A lease that is added meanwhile may be due at once, if its claim was slow.
    env::SleepFor(std::min(RefreshDue(), retry_interval_), stop);
  }
}

}  // namespace sluice::workqueue

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Refreshes the leases of the keys that this process runs, and tells their runs when a lease is
// lost: at the next refresh when another process has the key, and otherwise early enough for the
// run to end before the lease expires, even while all refreshes hang.
//
// Threading: any thread. A few threads of its own send the refreshes, so that one slow reply does
// not delay all of them; without threads, tests call RefreshDue. Time is measured by the clock's
// elapsed time, so setting the wall clock neither ends nor prolongs a lease here.

#include <atomic>
#include <memory>
#include <set>
#include <stop_token>
#include <thread>
#include <vector>

#include "context.h"
#include "sluice/env/mutex.h"

namespace sluice::workqueue {

/// The expiry to store for a lease that is taken or refreshed at `now`: a whole second.
[[nodiscard]] Time LeaseExpiry(Time now, Duration lease);

class LeaseKeeper {
 public:
  struct Lease {
    std::string name;
    std::int64_t generation = 0;
    std::stop_source lost = {};
    std::atomic<bool> is_taken = false;  // by another process; set before `lost`

    // Guarded by the keeper. Times are the clock's elapsed time.
    Duration due = {};
    Duration end = {};  // when the run is told to stop, unless a refresh succeeds first
    bool is_refreshing = false;
    bool is_released = false;
  };

  LeaseKeeper(Context* context, int threads);
  ~LeaseKeeper();
  LeaseKeeper(const LeaseKeeper&) = delete;
  LeaseKeeper& operator=(const LeaseKeeper&) = delete;

  /// `claimed_at` is the elapsed time before the claim was sent. If the claim took too long, the
  /// lease is already lost.
  [[nodiscard]] std::shared_ptr<Lease> Keep(const Object& claimed, Duration claimed_at);
  /// Returns when no refresh of this lease is in flight, and none will follow.
  void Release(const std::shared_ptr<Lease>& lease);

  /// Sends the refreshes that are due. Returns the time until the next one.
  Duration RefreshDue();
  /// Tells the runs whose leases are about to expire. Returns the time until the next is.
  Duration EndExpired();

 private:
  struct ByDue {
    bool operator()(const std::shared_ptr<Lease>& a, const std::shared_ptr<Lease>& b) const {
      return a->due != b->due ? a->due < b->due : a < b;
    }
  };

  void Run(const std::stop_token& stop);
  void Watch(const std::stop_token& stop);
  /// Releases the lock during the request.
  void Refresh(const std::shared_ptr<Lease>& lease) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Context& context_;
  const Duration usable_;  // from sending a claim or refresh to Lease::end
  const Duration interval_;
  const Duration retry_interval_;
  env::Mutex mutex_;
  env::CondVar refreshed_;                                                  // the end of a refresh
  std::set<std::shared_ptr<Lease>, ByDue> leases_ ABSL_GUARDED_BY(mutex_);  // no refresh in flight
  std::set<std::shared_ptr<Lease>> all_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::jthread> threads_;
};

}  // namespace sluice::workqueue

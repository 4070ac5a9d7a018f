// SPDX-License-Identifier: Apache-2.0
#pragma once

// Which key to run next: the shortlist, without the keys that run already, here or elsewhere. A key
// that was queued again while it runs comes back when the run has ended.
//
// During a pause, keys that may run only as probes move to a second shortlist. However many there
// are, they then neither displace untried keys nor cause the queue to be read ahead of schedule.
//
// Threading: any thread; one lock. Ownership: the gate outlives it.

#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "outage_gate.h"
#include "shortlist.h"
#include "sluice/env/mutex.h"
#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

/// How many keys may run at the same time, and begin to; 0: no limit.
struct RunningLimits {
  std::size_t total = 0;  // of all processes
  std::size_t owner = 0;  // of all processes with the identity of this one
  std::size_t batch = 0;  // begin here between two listings of in-progress/
};

/// A key that a process runs, as a listing of in-progress/ has it.
struct RunningKey {
  std::string key;
  bool is_same_owner = false;  // its process has the identity of this one
};

class Candidates {
 public:
  Candidates(std::size_t capacity, RunningLimits limits, const Shortlist::TenantOf& tenant_of,
             const OutageGate* gate);

  void Offer(Object queued, Time now);
  /// In one step, so that Take returns the best of them and not the first.
  void OfferAll(std::vector<Object> queued, Time now);

  /// Takes the best key, which counts as running from now on. While other processes run keys, it is
  /// one of the first kWindow of its priority, chosen by `random` in [0, 1): otherwise all
  /// processes would claim the same key, and all but one would fail. During a pause, it is the best
  /// key that the gate admits.
  [[nodiscard]] std::optional<Object> Take(Time now, double random);
  /// The run of a key from Take has ended.
  void End(const std::string& queued_name, Time now);
  /// A key from Take could not be claimed.
  void Return(const std::string& queued_name, Time now);

  /// A listing of in-progress/ tells which keys other processes run. Runs that end while it is made
  /// are not mistaken for theirs.
  void BeginListing();
  void EndListing(const std::vector<RunningKey>& running, Time now);

  /// Grows when Take may succeed again after it returned none.
  [[nodiscard]] std::uint64_t changes() const;
  /// Waits until `changes` differs from `seen`, `wait` has passed, or a stop is requested.
  void WaitForKey(std::uint64_t seen, const std::stop_token& stop, Duration wait);
  /// Waits until IsLow, and returns it after `wait` or when a stop is requested.
  bool WaitUntilLow(const std::stop_token& stop, Duration wait);

  /// Whether few keys are left, so that the queue should be read.
  [[nodiscard]] bool IsLow() const;
  /// Whether any key could run now, given a free worker and no limits.
  [[nodiscard]] bool HasReadyKeys() const;
  /// As Shortlist::TakeDropped.
  [[nodiscard]] Time TakeDropped();
  /// When Take may succeed without any other change.
  [[nodiscard]] std::optional<Time> next_time() const;
  /// The names of the best keys, in order.
  [[nodiscard]] std::vector<std::string> BestNames(std::size_t count) const;

 private:
  static constexpr std::size_t kWindow = 48;

  [[nodiscard]] bool IsRunning(const std::string& name) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  [[nodiscard]] bool HasFewKeys() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return shortlist_.size() < shortlist_.capacity() / 4;
  }
  /// Whether the limits leave no room for one more run.
  [[nodiscard]] bool IsFull() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  [[nodiscard]] bool HasLimits() const {
    return limits_.total != 0 || limits_.owner != 0 || limits_.batch != 0;
  }
  void Add(Object queued, Time now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Offers a key that is not running to the list that it belongs in.
  void Place(Object queued, Time now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Remove(const std::string& name) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Updates `is_paused_`, and merges the lists when a pause has ended.
  void WatchPause(Time now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  [[nodiscard]] std::optional<Object> TakeInPause(Time now, std::size_t skipped)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Forget(const std::string& queued_name, Time now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void CountChange() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ReturnTwin(const std::string& name, Time now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const RunningLimits limits_;
  const OutageGate& gate_;
  mutable env::Mutex mutex_;
  env::CondVar changed_;
  env::CondVar low_;
  std::uint64_t changes_ ABSL_GUARDED_BY(mutex_) = 0;
  Shortlist shortlist_ ABSL_GUARDED_BY(mutex_);
  Shortlist probes_ ABSL_GUARDED_BY(mutex_);  // empty outside a pause
  /// Untried keys that are saved as probes (OutageGate::needs_untried_probes), and their names.
  Shortlist spares_ ABSL_GUARDED_BY(mutex_);
  absl::flat_hash_set<std::string> spare_names_ ABSL_GUARDED_BY(mutex_);
  bool may_save_spare_ ABSL_GUARDED_BY(mutex_) = false;  // every second key is saved
  bool is_paused_ ABSL_GUARDED_BY(mutex_) = false;
  std::optional<Time> admit_at_ ABSL_GUARDED_BY(mutex_);  // if the gate has refused the last Take
  // By the names that the keys have, or would have, in queued/.
  absl::flat_hash_set<std::string> own_ ABSL_GUARDED_BY(mutex_);
  absl::flat_hash_set<std::string> others_ ABSL_GUARDED_BY(mutex_);
  std::size_t others_of_owner_ ABSL_GUARDED_BY(mutex_) = 0;
  std::size_t begun_ ABSL_GUARDED_BY(mutex_) = 0;                           // since EndListing
  absl::flat_hash_set<std::string> ended_ ABSL_GUARDED_BY(mutex_);          // since BeginListing
  absl::flat_hash_map<std::string, Object> twins_ ABSL_GUARDED_BY(mutex_);  // queued while running
  Shortlist::Counts live_ ABSL_GUARDED_BY(mutex_);  // running keys of each tenant
};

}  // namespace sluice::workqueue

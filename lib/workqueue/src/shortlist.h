// SPDX-License-Identifier: Apache-2.0
#pragma once

// The best queued keys that a process knows, up to a fixed number: larger priorities first, the
// tenants of one priority in turn, the oldest key of a tenant first. Keys that must wait for their
// time are kept beside them, those that may run soonest. Entries are only hints: a claim finds out
// whether they are still true.
//
// Memory follows the capacity, not the backlog. When it is full, the last key of the tenant with
// the most keys in the lowest priority is dropped, so every tenant keeps a place.
//
// Threading: one thread at a time.

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

class Shortlist {
 public:
  using TenantOf = std::function<std::string(std::string_view key)>;
  using Counts = absl::flat_hash_map<std::string, std::size_t>;

  /// `capacity` for keys that may run, and as many that must wait. `tenant_of` may be unset.
  Shortlist(std::size_t capacity, TenantOf tenant_of);

  /// Adds an object of queued/, or replaces the entry of the same name.
  void Offer(Object queued, Time now);
  void Remove(const std::string& name);
  /// Moves all keys to another list, which also counts those as dropped that this one has dropped.
  void MoveTo(Shortlist& other, Time now);
  /// Counts a key as dropped that may run now and was not offered.
  void CountDropped() { dropped_ = absl::InfinitePast(); }

  /// Removes and returns the best key that may run at `now`. `live` has the number of running keys
  /// of each tenant. Skips `skipped` keys of the same tenant and priority if it has more.
  [[nodiscard]] std::optional<Object> Take(const Counts& live, Time now, std::size_t skipped = 0);

  /// The keys that may run.
  [[nodiscard]] std::size_t size() const { return ready_.size(); }
  [[nodiscard]] std::size_t capacity() const { return capacity_; }
  /// When the next waiting key may run.
  [[nodiscard]] std::optional<Time> next_time() const;
  /// The time from which a key may run that was dropped since the last call; infinite if none was.
  [[nodiscard]] Time TakeDropped() { return std::exchange(dropped_, absl::InfiniteFuture()); }
  /// The names of the best keys that may run, in the order of Take while nothing runs.
  [[nodiscard]] std::vector<std::string> BestNames(std::size_t count) const;
  [[nodiscard]] std::string TenantOfName(std::string_view object_name) const;

 private:
  using Age = std::pair<Time, std::string>;  // creation and name
  using Keys = std::map<Age, Object>;
  /// The keys of one priority.
  struct Class {
    std::map<std::string, Keys> tenants;
    std::set<std::pair<std::size_t, std::string>> by_size;  // of the tenants
  };
  struct Place {
    std::int64_t priority;
    std::string tenant;
    Age age;
  };

  void AddReady(Object queued);
  Object RemoveReady(const std::string& name);
  void DropWorstReady();
  void MoveDue(Time now);

  const std::size_t capacity_;
  const TenantOf tenant_of_;
  std::map<std::int64_t, Class, std::greater<>> classes_;
  absl::flat_hash_map<std::string, Place> ready_;         // by name
  std::map<Age, Object> waiting_;                         // by the time from which they may run
  absl::flat_hash_map<std::string, Time> waiting_times_;  // by name
  Time dropped_ = absl::InfiniteFuture();
};

}  // namespace sluice::workqueue

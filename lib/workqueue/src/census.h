// SPDX-License-Identifier: Apache-2.0
#pragma once

// Counts the objects of listings, and sets the gauges when a listing is complete. A listing that
// fails is dropped, and the gauges keep their values.
//
// Threading: one thread at a time. Memory: at most kTenantsMax tenants are told apart.

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "context.h"
#include "sluice/workqueue/key.h"

namespace sluice::workqueue {

/// The keys of one state with more attempts than the threshold; at most kKeysMax, those with the
/// most.
class RetriedKeys {
 public:
  void Count(const Context& context, const Object& object);
  void Publish(Context& context, KeyState state) const;

 private:
  static constexpr std::size_t kKeysMax = 1000;

  std::set<std::pair<std::int64_t, std::string>> keys_;  // attempts and object name
};

/// Of queued/.
class QueuedCensus {
 public:
  void Count(const Context& context, const Object& queued, Time now);
  void Publish(Context& context) const;

  /// Of the keys that may run and those that must wait.
  [[nodiscard]] std::size_t total() const { return eligible_ + delayed_; }

 private:
  static constexpr std::size_t kTenantsMax = 10'000;

  std::size_t eligible_ = 0;
  std::size_t delayed_ = 0;
  std::int64_t attempts_max_ = 0;
  std::map<std::string, std::size_t> by_tenant_;
  std::size_t other_tenants_ = 0;
  RetriedKeys retried_;
};

/// Of in-progress/. `is_orphaned`: nobody refreshes its lease any more.
class InProgressCensus {
 public:
  void Count(Context& context, const Object& held, bool is_orphaned, Time now);
  void Publish(Context& context) const;

 private:
  std::size_t total_ = 0;
  std::map<std::string, std::size_t> by_owner_;
  RetriedKeys retried_;
};

}  // namespace sluice::workqueue

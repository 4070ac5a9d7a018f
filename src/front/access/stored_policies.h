// SPDX-License-Identifier: Apache-2.0
#pragma once

// The access policies that SetIamPolicy has stored, as bindings. They are read from the engine when
// they are first needed, and kept until a policy may have changed.
//
// A binding with a condition allows nothing, since conditions are not evaluated.
//
// Threading: thread-safe. What waits for a policy runs on `worker`, since it may decode a request
// of megabytes. Ownership: the dependencies outlive this, and this outlives what it asks the
// engine. Failure: a policy that cannot be read allows nothing.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "access/policy.h"
#include "engine/engine.h"
#include "env/executor.h"
#include "google/iam/v1/policy.pb.h"
#include "sluice/env/clock.h"
#include "sluice/env/mutex.h"

namespace sluice::front {

using PolicyBindings = std::vector<access::Binding>;
using PolicyPtr = std::shared_ptr<const PolicyBindings>;

/// The bindings of a policy on `resource`.
[[nodiscard]] PolicyBindings BindingsOf(const google::iam::v1::Policy& policy,
                                        std::string_view resource);

/// The resource whose policy counts for `resource`: the queue of a task, otherwise the resource
/// itself. Empty for one that has no policy, such as a project.
[[nodiscard]] std::string_view PolicyOwner(std::string_view resource);

class StoredPolicies {
 public:
  using Loaded = absl::AnyInvocable<void(PolicyPtr)>;

  StoredPolicies(engine::Engine* engine, const env::Clock* clock, env::Executor* worker)
      : engine_(*engine), clock_(*clock), worker_(*worker) {}
  StoredPolicies(const StoredPolicies&) = delete;
  StoredPolicies& operator=(const StoredPolicies&) = delete;

  /// `owner`: as PolicyOwner returns it. Null if the policy must be loaded.
  [[nodiscard]] PolicyPtr Find(std::string_view owner);
  /// Calls `loaded` with the policy, which is empty for a resource that does not exist.
  void Load(std::string owner, Loaded loaded);
  /// To be called when a policy was changed, or a resource created or deleted.
  void Clear();
  /// Changes with each Clear.
  [[nodiscard]] std::uint64_t epoch() const { return epoch_.load(std::memory_order_acquire); }

 private:
  // Subscriptions can also expire without a call.
  static constexpr Duration kKeptMax = absl::Minutes(1);
  static constexpr std::size_t kPoliciesMax = 10'000;

  struct Kept {
    PolicyPtr policy;
    Time until;
  };
  void Keep(std::string owner, const PolicyPtr& policy, std::uint64_t epoch);

  engine::Engine& engine_;
  const env::Clock& clock_;
  env::Executor& worker_;
  std::atomic<std::uint64_t> epoch_ = 0;  // written with the mutex
  env::Mutex mutex_;
  absl::flat_hash_map<std::string, Kept> policies_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::front

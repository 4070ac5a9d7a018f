// SPDX-License-Identifier: Apache-2.0
#pragma once

// Makes a server a node of a shard (shards/README.md has the rules). A shard list says which shard
// has which resource. The shard first adopts a new list, which means that it stores the list and
// reports it to the other shards. It confirms the list once every shard has reported that list.
// Only then does it serve the resources that it gains from the list. It stores each new state of
// the shard before using that state. A standby copies the state of its owner.
//
// Threading: call Open, Start, Load and Stop on the thread that starts and stops the server. They
// block. Background work runs on this object's own thread.
// Ownership: the dependencies must outlive this object, and this object must outlive the services
// and the network server.

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "admin/shards/shard_api.h"
#include "admin/shards/shard_keys.h"
#include "engine/engine.h"
#include "env/thread_pool.h"
#include "front/sharding/shard_links.h"
#include "front/sharding/shard_router.h"
#include "server/failure.h"
#include "server/readiness.h"
#include "server/shard_engine.h"
#include "server/shard_store.h"
#include "shards/ownership.h"
#include "sluice/env/mutex.h"
#include "telemetry/logging.h"

namespace sluice::server {

class ShardMember {
 public:
  struct Dependencies {
    engine::Engine* engine = nullptr;
    ShardStore store;
    front::sharding::ShardLinks::Options links;
    std::shared_ptr<net::LoopThread> loop;
    env::Executor* worker = nullptr;
    const env::Clock* clock = nullptr;  // the clock that the APIs use
    Readiness* readiness = nullptr;
    telemetry::Logger* log = nullptr;
    /// Returns false on a cluster node that does not hold the owner's lease.
    std::function<bool()> is_ready;
    /// Creates the declared resources that the shard serves in the given state. It is called before
    /// clients can request these resources.
    std::function<void(const shards::ShardState&, engine::Engine&)> declare;
  };

  ShardMember(std::string shard, shards::ShardList list, Dependencies dependencies);
  ShardMember(const ShardMember&) = delete;
  ShardMember& operator=(const ShardMember&) = delete;
  ~ShardMember() { Stop(); }

  /// Reads the stored state and adopts the configured list. If that list is refused, the shard
  /// keeps its stored list. If there is no stored list either, a cluster that already has resources
  /// keeps serving all resources, under a list with version 0 that has only this shard. A server
  /// outside a cluster fails in that case, because its data may be a restored backup.
  /// Requires: the engine is open.
  std::optional<Failure> Open();
  /// Begins to poll the nodes of all shards, and waits up to a second for their first reports.
  /// Requires: the port is open.
  void Start();
  /// Adopts `list`. If the list is refused, logs the reason and keeps retrying. A standby adopts
  /// the list later, when it takes over.
  void Load(shards::ShardList list);
  void Stop();

  [[nodiscard]] shards::StatePtr state() const { return ownership_.state(); }
  [[nodiscard]] engine::Engine& engine() { return engine_; }
  [[nodiscard]] front::sharding::ShardRouter& router() { return router_; }
  [[nodiscard]] const admin::ShardApi& api() const { return api_; }
  [[nodiscard]] admin::ShardKeys& keys() { return keys_; }

 private:
  struct Problem {
    env::MonotonicTime log_at;
    Status logged = {};
  };

  /// Adopts the configured list. The shard keeps its state after an error.
  Status AdoptConfigured(const shards::ShardState& current) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ReportRefusal(const Status& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Use(const shards::ShardState& state) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ScheduleReview();
  void RetryRefusedList();
  void LogNewInstances(const std::vector<shards::NodeReport>& reports)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Updates the shard's state from the latest reports of the nodes, for example by confirming its
  /// list.
  void Review();
  void LogProblems(const std::vector<shards::NodeReport>& reports)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Dependencies parts_;
  env::ThreadPool thread_{env::ThreadPool::Options{.name = "shards"}};
  std::atomic<bool> is_review_due_ = false;

  env::Mutex mutex_;  // held while the state changes
  shards::ShardList configured_ ABSL_GUARDED_BY(mutex_);
  Status refusal_ ABSL_GUARDED_BY(mutex_);  // why the configured list was refused, or OK
  std::map<std::string, std::uint64_t> instances_ ABSL_GUARDED_BY(mutex_);  // by address
  bool is_started_ ABSL_GUARDED_BY(mutex_) = false;
  std::map<std::string, Problem> problems_ ABSL_GUARDED_BY(mutex_);  // by shard

  shards::Ownership ownership_;
  ShardEngine engine_;
  front::sharding::ShardLinks links_;
  front::sharding::ShardRouter router_;
  admin::ShardApi api_;
  admin::ShardKeys keys_;
};

}  // namespace sluice::server

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Connects the parts that make a server a node of a shard, and applies the rules of
// shards/README.md: adopts lists, confirms them from the reports of the other nodes, and stores the
// state before it is used. A standby copies the state of its owner.
//
// Threading: Open, Load and Stop from the server's thread; they block. It has a thread of its own.
// Ownership: the dependencies outlive it. It outlives the services and the network server.

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "admin/shard_api.h"
#include "admin/shard_keys.h"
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
    const env::Clock* clock = nullptr;  // of the APIs
    Readiness* readiness = nullptr;
    telemetry::Logger* log = nullptr;
    /// False on a node of a cluster that does not hold the lease.
    std::function<bool()> is_ready;
    /// Creates the declared resources that a state serves, before clients can ask for them.
    std::function<void(const shards::ShardState&, engine::Engine&)> declare;
  };

  ShardMember(std::string shard, shards::ShardList list, Dependencies dependencies);
  ShardMember(const ShardMember&) = delete;
  ShardMember& operator=(const ShardMember&) = delete;
  ~ShardMember() { Stop(); }

  /// Reads the stored state and adopts the configured list. If that is refused, the shard keeps its
  /// stored list. Without one, a cluster keeps all names under version 0, but a single server
  /// fails, because it may be a restored backup. Requires: the engine is open.
  std::optional<Failure> Open();
  /// Begins to poll the nodes, and waits briefly for them. Requires: the port is open.
  void Start();
  /// Adopts `list`, or logs why not and keeps trying. A standby does so when it takes over.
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
  /// Acts on the reports of the nodes.
  void Review();
  void LogProblems(const std::vector<shards::NodeReport>& reports)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Dependencies parts_;
  env::ThreadPool thread_{env::ThreadPool::Options{.name = "shards"}};
  std::atomic<bool> is_review_due_ = false;

  env::Mutex mutex_;  // held while the state changes
  shards::ShardList configured_ ABSL_GUARDED_BY(mutex_);
  Status refusal_ ABSL_GUARDED_BY(mutex_);  // of the configured list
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

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Connects the parts that make a server a node of a cluster: journal, node, router and admin API.
// Logs changes of the cluster, and tells the process when it has to act.
//
// Threading: from the server's thread; its parts from any.
// Ownership: the dependencies outlive it. It outlives the services and the network server.

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "admin/cluster_api.h"
#include "config/config.h"
#include "config/server_options.h"
#include "engine/cluster/cluster_node.h"
#include "env/executor.h"
#include "front/cluster/copy_donor.h"
#include "front/cluster/router.h"
#include "server/copy_fetcher.h"
#include "server/damage_mark.h"
#include "server/failure.h"
#include "server/node_engine.h"
#include "server/readiness.h"
#include "sluice/env/mutex.h"
#include "sluice/env/system.h"
#include "telemetry/logging.h"
#include "telemetry/warning_limiter.h"

namespace sluice::server {

/// Checks the URL of the journal and the files that go with it, without connecting.
Status CheckJournalSettings(const config::ClusterOptions& cluster);

/// What a node needs of its process. Called on any thread.
class NodeProcess {
 public:
  /// The process must call Server::TakeOver. Must not block.
  virtual void OnElected() = 0;
  /// The process must call Server::Stop, and then restart. `reason` is a constant. Must not block.
  virtual void RequestRestart(const char* reason) = 0;
  /// Fails if the process could not start again with the settings that are now on disk. Blocks.
  virtual Status CheckRestart() = 0;
  /// The configuration that is now on disk. Blocks.
  virtual StatusOr<config::Config> ReadConfig() = 0;
  /// Exits or restarts the process, as engine::ClusterListener::OnFailed requires.
  virtual void OnFailed(const Status& status) = 0;

 protected:
  ~NodeProcess() = default;
};

class Membership final : private engine::ClusterListener {
 public:
  struct Dependencies {
    NodeProcess* process = nullptr;
    Readiness* readiness = nullptr;
    telemetry::Logger* log = nullptr;
    env::Executor* log_writer = nullptr;
    std::string_view version;
    env::FileSystem* files = nullptr;
    const env::Clock* clock = nullptr;
    std::function<responses::ClusterBackups()> backups;
    DamageMark damage_mark;
  };

  Membership(const config::ServerOptions& options, const Dependencies& dependencies)
      : options_(options), parts_(dependencies) {}
  Membership(const Membership&) = delete;
  Membership& operator=(const Membership&) = delete;
  ~Membership() override { DestroyRouter(); }

  /// Follows the journal as a standby. Failures: kSettings for settings and servers that do not
  /// fit, kDataDamaged for data that does not belong to the journal, otherwise kOther. It supplies
  /// the journal, listener and random of `dependencies`.
  std::optional<Failure> Join(const engine::Options& engine,
                              engine::ClusterNode::Dependencies dependencies,
                              log::RecoveryReport* report);

  // --- After Join ---

  /// The node may now be elected, or fetch a copy of the data. Requires: the port is open.
  void Begin(std::function<front::cluster::OwnerLink::Settings()> read_settings);
  /// Calls are served here from now on. Requires: the engine has taken over.
  void BeginServing();
  /// Restarts the node to fetch a copy, if another node can serve meanwhile. Any thread.
  void GiveWay(const Status& damage);
  /// On the owner, waits up to `shutdown_grace` for attempts in flight, while still serving calls.
  /// If there is a standby, new calls then wait for it.
  void PrepareStop();
  /// Cancels the calls to the owner. The router and the node call each other from their threads, so
  /// this precedes the node's destruction. Idempotent.
  void DestroyRouter();

  [[nodiscard]] engine::ClusterNode& node() { return *node_; }
  [[nodiscard]] NodeEngine& engine() { return *engine_; }
  [[nodiscard]] front::cluster::Router* router();
  [[nodiscard]] const admin::ClusterApi& api() const { return *api_; }
  [[nodiscard]] front::cluster::CopyDonor& donor() { return *donor_; }
  [[nodiscard]] Duration retention() const { return retention_; }

 private:
  void OnChanged(const engine::ClusterView& view) override;
  void OnFailed(const Status& status) override;
  /// An error if the backups show that the cluster which this node would found already exists.
  Status CheckFounding() const;
  void MakeDonor();
  void BeginHandOver(std::string successor);

  const config::ServerOptions& options_;
  const Dependencies parts_;
  env::SystemRandom random_;
  engine::Options engine_options_;
  front::cluster::NodeSecurity security_;
  Duration retention_;
  const env::MonotonicTime started_ = std::chrono::steady_clock::now();

  env::Mutex mutex_;
  engine::ClusterView seen_ ABSL_GUARDED_BY(mutex_);
  std::string successor_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<front::cluster::Router> router_ ABSL_GUARDED_BY(mutex_);

  std::unique_ptr<engine::ClusterNode> node_;
  std::unique_ptr<NodeEngine> engine_;
  std::unique_ptr<admin::ClusterApi> api_;
  telemetry::WarningLimiter refusals_{"access_refused", "who", parts_.log, parts_.log_writer};
  std::unique_ptr<front::cluster::CopyDonor> donor_;
  std::unique_ptr<CopyFetcher> fetcher_;
};

}  // namespace sluice::server

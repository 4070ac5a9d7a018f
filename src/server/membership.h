// SPDX-License-Identifier: Apache-2.0
#pragma once

// Makes a server a node of a cluster. It wires four things together: the journal, the
// engine::ClusterNode (which applies the journal's records), the router (which forwards calls to
// the owner), and the cluster's admin calls. It also logs changes of the cluster, and tells the
// process when to take over, restart or exit. An owner that refuses work for lack of disk space
// hands over as soon as a standby has room.
//
// Threading: call this class on the thread that starts and stops the server. Any thread may use the
// objects that its accessors return.
// Ownership: the dependencies must outlive this object, and this object must outlive the services
// and the network server.

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "admin/cluster/cluster_api.h"
#include "config/config.h"
#include "config/server_options.h"
#include "engine/cluster/cluster_node.h"
#include "env/executor.h"
#include "env/thread_pool.h"
#include "front/access/refusals.h"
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

namespace sluice::server {

/// Checks the journal's URL and the files that the connection needs, without connecting.
Status CheckJournalSettings(const config::ClusterOptions& cluster);

/// The actions that a cluster node asks of the process in which it runs. The methods may be called
/// on any thread.
class NodeProcess {
 public:
  /// Reports that this node was elected owner. The process must then call Server::TakeOver. This
  /// method must not block.
  virtual void OnElected() = 0;
  /// Reports that this node has raised the cluster's format. The process must then call
  /// Server::ReapplyDeclarations. This method must not block.
  virtual void OnFormatRaised() = 0;
  /// Asks the process to call Server::Stop and then restart. `reason` is a string constant. This
  /// method must not block.
  virtual void RequestRestart(const char* reason) = 0;
  /// Fails if the process could not start again with the settings that are now on disk. Blocks.
  virtual Status CheckRestart() = 0;
  /// Reads the configuration that is now on disk. Blocks.
  virtual StatusOr<config::Config> ReadConfig() = 0;
  /// Reports that the node cannot continue. It must exit or restart the process, as
  /// engine::ClusterListener::OnFailed describes.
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
    front::Refusals* refusals = nullptr;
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

  /// Opens the journal and begins to follow it as a standby. Join fills in the `journal`,
  /// `listener` and `random` fields of `dependencies` itself.
  /// Failures: kSettings if the settings are invalid or the journal's servers are unsuitable,
  /// kDataDamaged if the data does not belong to the journal, and kOther for anything else.
  std::optional<Failure> Join(const engine::Options& engine,
                              engine::ClusterNode::Dependencies dependencies,
                              log::RecoveryReport* report);

  // --- After Join ---

  /// Allows the node to be elected, or to fetch a copy of the data if it cannot use its own.
  /// `read_settings` returns the settings that a standby must have in common with the owner.
  /// Requires: the port is open.
  void Begin(std::function<front::cluster::OwnerLink::Settings()> read_settings);
  /// Makes this node serve calls itself instead of forwarding them.
  /// Requires: the engine has taken over.
  void BeginServing();
  /// Restarts a node with damaged data so that it fetches an intact copy (damage_mark.h). Does
  /// nothing unless another node can serve in the meantime. If the previous start found no copy, it
  /// also does nothing for the first ten minutes, so that the node does not restart in a loop. Any
  /// thread may call it.
  void RestartToFetchCopy(const Status& damage);
  /// Prepares the node to stop. An owner waits up to `shutdown_grace` for its attempts in flight,
  /// and keeps serving calls meanwhile. After that, if the cluster has a standby, new calls wait
  /// for the standby to take over.
  void PrepareStop();
  /// Destroys the router, which cancels the calls forwarded to the owner. This must happen before
  /// the node is destroyed, because the router and the node call each other from their threads. It
  /// is safe to call more than once.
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
  /// Returns an error if this node is about to create a new cluster, but the backups show that a
  /// cluster of that name already exists.
  Status CheckFounding() const;
  void MakeDonor();
  /// `reason` is a string constant.
  void BeginHandOver(std::string successor, const char* reason);
  void HandOverWhenDiskIsFull();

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
  std::unique_ptr<front::cluster::CopyDonor> donor_;
  std::unique_ptr<CopyFetcher> fetcher_;
  env::ThreadPool disk_watch_{{.name = "hand-over"}};  // last, because its job uses the others
};

}  // namespace sluice::server

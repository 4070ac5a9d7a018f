// SPDX-License-Identifier: Apache-2.0
#pragma once

// The parts that make a server a node of a cluster, connected: journal, node, router and admin
// calls. It logs what changes in the cluster, and tells the process when it has to act.
//
// Threading: from the server's thread; its parts from any.
// Ownership: what it gets outlives it. It outlives the services and the network server.

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "admin/cluster_api.h"
#include "admin/logging.h"
#include "admin/server_options.h"
#include "cli/exit_code.h"
#include "cli/node_engine.h"
#include "cli/readiness.h"
#include "engine/cluster_node.h"
#include "env/executor.h"
#include "front/cluster/router.h"
#include "sluice/env/system.h"

namespace sluice::cli {

/// What a node needs of its process. Called on any thread.
class NodeProcess {
 public:
  /// Server::TakeOver is due. Must not block.
  virtual void OnElected() = 0;
  /// Server::Stop is due, and then a new start. Must not block.
  virtual void OnHandOver() = 0;
  /// Ends the process, as engine::ClusterListener::OnFailed demands.
  virtual void OnFailed(const Status& status) = 0;

 protected:
  ~NodeProcess() = default;
};

class Membership final : private engine::ClusterListener {
 public:
  struct Dependencies {
    NodeProcess* process = nullptr;
    Readiness* readiness = nullptr;
    admin::Logger* log = nullptr;
    env::Executor* log_writer = nullptr;
  };

  Membership(const admin::ServerOptions& options, const Dependencies& dependencies)
      : options_(options), parts_(dependencies) {}
  Membership(const Membership&) = delete;
  Membership& operator=(const Membership&) = delete;
  ~Membership() override;

  /// Follows the journal as a standby. Failures: kUsage for settings and topics that do not fit,
  /// kDataDamaged for data that the journal does not continue, otherwise kFailure.
  std::optional<Failure> Join(const engine::Options& engine,
                              engine::Engine::Dependencies dependencies,
                              log::RecoveryReport* report);

  // --- After Join ---

  /// Calls are served here from now on. Requires: the engine has taken over.
  void BeginServing();
  /// On the owner, waits up to `grace` for open attempts, while calls are still served.
  void PrepareStop(Duration grace);

  [[nodiscard]] engine::ClusterNode& node() { return *node_; }
  [[nodiscard]] NodeEngine& engine() { return *engine_; }
  [[nodiscard]] front::cluster::Router& router() { return *router_; }
  [[nodiscard]] const admin::ClusterApi& api() const { return *api_; }

 private:
  void OnChanged(const engine::ClusterView& view) override;
  void OnFailed(const Status& status) override { parts_.process->OnFailed(status); }
  void BeginHandOver(std::string successor);

  const admin::ServerOptions& options_;
  const Dependencies parts_;
  env::SystemRandom random_;

  std::mutex mutex_;  // guards the three below; the last only against the node's thread
  engine::ClusterView seen_;
  std::string successor_;
  std::unique_ptr<front::cluster::Router> router_;

  std::unique_ptr<engine::ClusterNode> node_;
  std::unique_ptr<NodeEngine> engine_;
  std::unique_ptr<admin::ClusterApi> api_;
};

}  // namespace sluice::cli

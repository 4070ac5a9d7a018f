// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements the admin calls for a cluster. They show its nodes, hand ownership over to a standby,
// raise its data format to a newer version, and recover after the journal has lost its most recent
// records.
//
// Threading: any thread may call the methods, and none of them blocks.
// Ownership: the dependencies must outlive the ClusterApi.
// Failure: errors are sent to the client as JSON responses.

#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "admin/json_response.h"
#include "env/executor.h"
#include "net/http.h"
#include "responses/server.h"
#include "sluice/status.h"
#include "telemetry/metrics.h"

namespace sluice::engine {
class ClusterNode;
}  // namespace sluice::engine
namespace sluice::front::cluster {
class Router;
}  // namespace sluice::front::cluster

namespace sluice::admin {

inline constexpr std::string_view kClusterPath = "/admin/v1/cluster";
inline constexpr std::string_view kHandOverPath = "/admin/v1/cluster:hand-over";
inline constexpr std::string_view kRecoverPath = "/admin/v1/cluster:recover";
inline constexpr std::string_view kRaiseFormatPath = "/admin/v1/cluster:raise-format";

class ClusterApi {
 public:
  struct Dependencies {
    std::string name;
    engine::ClusterNode* node = nullptr;
    front::cluster::Router* router = nullptr;
    /// Checks that this node could restart as a standby after a hand-over. This function blocks.
    std::function<Status()> check_restart;
    /// Begins a hand-over to the node with the given address, or to any standby if the address is
    /// empty. This function must not block.
    std::function<void(std::string)> hand_over;
    /// Returns the state of the cluster's backups. This function is called only on the owner, and
    /// must not block.
    std::function<responses::ClusterBackups()> backups;
  };
  explicit ClusterApi(Dependencies dependencies) : parts_(std::move(dependencies)) {}

  /// Returns OK if this node is the owner, is serving and holds its lease. Otherwise returns
  /// UNAVAILABLE with the reason.
  Status CheckIsReadyOwner() const;
  /// Works like CheckIsReadyOwner, but also returns OK on a standby that has caught up and can
  /// reach a ready owner.
  Status CheckCanServeOrForward() const;
  /// Works like CheckCanServeOrForward, but also returns OK on a caught-up standby that can make
  /// calls wait until the next owner is ready. /readyz uses this check, so that a standby stays
  /// ready during a failover.
  Status CheckCanServeOrHold() const;
  [[nodiscard]] telemetry::ClusterStats stats() const;

  /// Returns the cluster as this node sees it. If this node is not serving, the result says why.
  [[nodiscard]] responses::Cluster Describe() const;
  /// Responds with the owner's view of the cluster. A standby asks the owner for that view, and
  /// falls back to its own view if the owner does not respond.
  void Show(const net::HttpRequest& request, const Respond& respond) const;
  /// Hands ownership over to a standby. Responds when the hand-over begins, not when it is
  /// complete.
  void HandOver(std::string_view body, env::Executor& worker, const Respond& respond) const;
  /// Raises the version of the cluster's data format, which cannot be lowered again. The wait for
  /// the journal happens on `worker`.
  void RaiseFormat(std::string_view body, env::Executor& worker, const Respond& respond) const;
  /// For GET, lists the sources from which the cluster can recover. For POST, starts a recovery
  /// from the chosen source, and responds when this node begins to record that choice in the
  /// journal.
  void Recover(const net::HttpRequest& request, env::Executor& worker,
               const Respond& respond) const;

 private:
  [[nodiscard]] responses::Cluster OwnView() const;
  StatusOr<std::string> SuccessorIn(std::string_view body) const;
  StatusOr<std::uint32_t> FormatIn(std::string_view body) const;

  const Dependencies parts_;
};

}  // namespace sluice::admin

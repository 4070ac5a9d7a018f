// SPDX-License-Identifier: Apache-2.0
#pragma once

// The admin calls for a cluster: show its nodes, hand over to a standby, raise the format, recover
// from a lost tail.
//
// Threading: any thread; nothing blocks. Ownership: the dependencies outlive this.
// Failure: errors are JSON responses.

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
    /// Whether this node could start again after a hand-over. Blocks.
    std::function<Status()> check_restart;
    /// Begins a hand-over to the node with this address, or to any. Must not block.
    std::function<void(std::string)> hand_over;
    /// Called on the owner. Must not block.
    std::function<responses::ClusterBackups()> backups;
  };
  explicit ClusterApi(Dependencies dependencies) : parts_(std::move(dependencies)) {}

  /// UNAVAILABLE with the reason, unless this node is serving and holds its lease.
  Status CheckReady() const;
  /// The same, but also OK on a standby that has caught up and reaches such an owner.
  Status CheckCanServe() const;
  /// The same, but also OK while calls to a standby can wait for the next owner.
  Status CheckTakesCalls() const;
  [[nodiscard]] telemetry::ClusterStats stats() const;

  /// The view of this node, with the reason why it does not serve.
  [[nodiscard]] responses::Cluster Describe() const;
  /// A standby queries the owner, and falls back to its own view.
  void Show(const net::HttpRequest& request, const Respond& respond) const;
  /// Responds when the hand-over begins.
  void HandOver(std::string_view body, env::Executor& worker, const Respond& respond) const;
  /// `worker` waits for the journal.
  void RaiseFormat(std::string_view body, env::Executor& worker, const Respond& respond) const;
  /// GET describes the choices. POST responds when this node begins to write one to the journal.
  void Recover(const net::HttpRequest& request, env::Executor& worker,
               const Respond& respond) const;

 private:
  [[nodiscard]] responses::Cluster OwnView() const;
  StatusOr<std::string> SuccessorIn(std::string_view body) const;
  StatusOr<std::uint32_t> FormatIn(std::string_view body) const;

  const Dependencies parts_;
};

}  // namespace sluice::admin

// SPDX-License-Identifier: Apache-2.0
#pragma once

// One node of a cluster, as the server sees it. A standby is a start that has not finished: it
// copies frames from the journal to its log and store until its claim is accepted. Then TakeOver
// gives an ordinary engine, whose frames go through the journal. There is no way back: a node that
// was the owner restarts.
//
// Threading: any thread, but not from within ClusterListener::OnChanged, except `view` and
// `repair_state`. Ownership: the node outlives the engine that it gave. Listener, random and what
// Options and Engine::Dependencies point to outlive the node.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "engine/cluster/cluster_view.h"
#include "engine/engine.h"
#include "journal/journal.h"
#include "journal/member.h"
#include "journal/member_options.h"
#include "sluice/env/random.h"
#include "sluice/status.h"

namespace sluice::engine {

class ClusterNode {
 public:
  struct Dependencies {
    std::unique_ptr<journal::PolledJournal> journal;
    ClusterListener* listener = nullptr;
    env::Random* random = nullptr;  // for the node alone
    Engine::Dependencies engine;    // with the system's clock
    /// The cluster to which the data is known to belong, or 0. Without it, damage is an error.
    std::uint64_t cluster_id = 0;
    /// The shared values that a server without a cluster does not keep up to date.
    std::vector<std::string> outdated_when_alone = {};
    Status damage = {};  // what the caller has found; the store may then be null
  };

  /// Recovers the local data, checks that the journal continues them, and follows it. If not, but
  /// the journal is that of its cluster, the node is stranded (see ClusterView::standing). The
  /// listener may be called before it returns. Errors, which say what to do: DATA_LOSS,
  /// FAILED_PRECONDITION; UNAVAILABLE if the journal cannot be read.
  static StatusOr<std::unique_ptr<ClusterNode>> Open(const journal::MemberOptions& member,
                                                     const Options& options,
                                                     Dependencies dependencies,
                                                     log::RecoveryReport* report);
  /// Stops following, and flushes the data of a standby.
  virtual ~ClusterNode() = default;

  [[nodiscard]] virtual ClusterView view() const = 0;

  /// From now on the node claims a cluster whose owner is gone. Call it once the port is bound.
  virtual void AllowClaims() = 0;

  /// As Engine::Backup, on a standby. Errors: also UNAVAILABLE when the node takes over.
  virtual Status Backup(const std::string& dir, bool is_staged) = 0;

  /// Finishes the start. The engine's Stop leaves the cluster, so that a standby claims at once.
  /// Requires: view().is_owner; called once. Errors: those of Engine::Open.
  virtual StatusOr<std::unique_ptr<Engine>> TakeOver() = 0;

  // --- As in journal::Member. All but the first may wait for a standby's disk. ---

  [[nodiscard]] virtual journal::RepairState repair_state() const = 0;
  [[nodiscard]] virtual journal::LocalData data() const = 0;
  virtual void Announce(std::string activity, std::string grant) = 0;
  virtual bool TakeGrant(const std::string& grant) = 0;
  virtual StatusOr<std::uint64_t> Recover(std::string_view from) = 0;

  // --- Between TakeOver and the end of its engine ---

  /// Waits up to `grace` for open attempts and pushes, and meanwhile starts only quick ones. Then
  /// it starts none, and waits up to a second for those. Commands still complete. `successor`: the
  /// address of the node that may claim first, or empty.
  virtual void PrepareHandOver(std::string successor, Duration grace) = 0;

  /// Blocks until the journal has the new format. Errors: INVALID_ARGUMENT for one below the
  /// current or above MemberOptions::format_max; UNAVAILABLE.
  virtual Status RaiseFormat(std::uint32_t format) = 0;

  /// Small values that later owners need, such as signing keys. Both block.
  /// Errors: NOT_FOUND for a value that was never written; UNAVAILABLE, after which a write may
  /// still take effect.
  virtual StatusOr<std::string> ReadShared(std::string_view name) = 0;
  virtual Status WriteShared(std::string_view name, std::string value) = 0;
};

/// Engine::Open for data that may be those of a node, which Engine::Open refuses. They do not
/// belong to their cluster afterwards. If they still do, `on_detach` first gets the store.
StatusOr<std::unique_ptr<Engine>> OpenDetached(
    const Options& options, Engine::Dependencies dependencies, log::RecoveryReport* report,
    const std::function<Status(const store::Store&)>& on_detach);

}  // namespace sluice::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

// One node of a cluster, as the server sees it. A node begins as a standby, which is like a server
// that has not finished starting: it copies frames from the journal to its own log and store. To
// become the owner, it writes a claim to the journal. Once that claim is accepted, TakeOver returns
// an ordinary engine whose frames go through the journal. An owner cannot turn back into a standby;
// it has to restart.
//
// Threading: any thread may call the node. Within ClusterListener::OnChanged, only `view` and
// `repair_state` may be called.
// Ownership: the node must outlive the engine that TakeOver returned. The listener, the random
// source, and everything that Options and Engine::Dependencies point to must outlive the node.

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
    env::Random* random = nullptr;  // must not be shared with other users
    Engine::Dependencies engine;    // its clock must be the system's clock
    /// The cluster to which the data is known to belong, or 0 if that is unknown. With 0, damaged
    /// data makes Open fail. Otherwise the node starts and reports the damage to the cluster.
    std::uint64_t cluster_id = 0;
    /// Shared values are small values that an owner stores for later owners (see ReadShared). A
    /// server does not update the values named here while it runs without a cluster. They may then
    /// be out of date, so they are deleted when that server's data joins a cluster.
    std::vector<std::string> outdated_when_alone = {};
    /// Damage that the caller has already found in the data. If it is set, the store may be null.
    Status damage = {};
  };

  /// Recovers the local data, checks that the journal has the data's last frame, and starts to read
  /// the journal from there. If the journal belongs to the node's cluster but cannot bring the data
  /// up to date, the node opens but is out of sync (see ClusterView::replica_state). The listener
  /// may be called before Open returns.
  /// Errors: DATA_LOSS or FAILED_PRECONDITION, with a message that says what to do. UNAVAILABLE if
  /// the journal cannot be read.
  static StatusOr<std::unique_ptr<ClusterNode>> Open(const journal::MemberOptions& member,
                                                     const Options& options,
                                                     Dependencies dependencies,
                                                     log::RecoveryReport* report);
  /// Stops following the journal. If the node is a standby, flushes its data.
  virtual ~ClusterNode() = default;

  [[nodiscard]] virtual ClusterView view() const = 0;

  /// Lets the node try to become the owner whenever the current owner is gone. Call it once the
  /// port is bound.
  virtual void AllowClaims() = 0;

  /// Writes a backup of a standby, like Engine::Backup.
  /// Errors: those of Engine::Backup, and UNAVAILABLE if the node takes over. FAILED_PRECONDITION
  /// if the node has no current data.
  virtual Status Backup(const std::string& dir, bool is_staged) = 0;

  /// Finishes the start and returns the engine. When that engine is stopped, the node leaves the
  /// cluster, so that a standby can claim it at once.
  /// Requires: view().is_owner is true, and this is the first call.
  /// Errors: those of Engine::Open.
  virtual StatusOr<std::unique_ptr<Engine>> TakeOver() = 0;

  // These methods serve the repair of a cluster. They call the methods of the same names in
  // journal::Member, which documents them. All except `repair_state` may block while a standby
  // writes to its disk.

  [[nodiscard]] virtual journal::RepairState repair_state() const = 0;
  [[nodiscard]] virtual journal::LocalData data() const = 0;
  virtual void Announce(std::string activity, std::string grant) = 0;
  virtual bool TakeGrant(const std::string& grant) = 0;
  virtual StatusOr<std::uint64_t> Recover(std::string_view from) = 0;

  // --- These methods are for the time from TakeOver until its engine stops ---

  /// Lets the attempts and pushes in flight finish before another node takes over. It first waits
  /// up to `grace` for them, and meanwhile starts only requests that are likely to be quick. Then
  /// it starts no more requests, and waits a few seconds at most for those that began recently.
  /// Commands still complete throughout. `successor` is the address of the node that may claim the
  /// cluster first, or empty.
  virtual void PrepareHandOver(std::string successor, Duration grace) = 0;

  /// Raises the cluster's format, and blocks until the journal has recorded it.
  /// Errors: INVALID_ARGUMENT if `format` is below the current format or above
  /// MemberOptions::format_max. UNAVAILABLE if the journal does not respond in time.
  virtual Status RaiseFormat(std::uint32_t format) = 0;

  /// Read and write shared values: small values that later owners need, such as signing keys. Both
  /// methods block.
  /// Errors: NOT_FOUND for a value that was never written. UNAVAILABLE, after which a write may
  /// still take effect.
  virtual StatusOr<std::string> ReadShared(std::string_view name) = 0;
  virtual Status WriteShared(std::string_view name, std::string value) = 0;
};

/// Opens an engine like Engine::Open, but also accepts the data of a cluster's node, which
/// Engine::Open refuses. Afterwards the data no longer belongs to its cluster. If the data belongs
/// to a cluster at the time of the call, `on_detach` is called with the store before the engine
/// starts.
StatusOr<std::unique_ptr<Engine>> OpenDetached(
    const Options& options, Engine::Dependencies dependencies, log::RecoveryReport* report,
    const std::function<Status(const store::Store&)>& on_detach);

}  // namespace sluice::engine

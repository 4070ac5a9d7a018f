// SPDX-License-Identifier: Apache-2.0
#pragma once

// The state of the cluster as a node reports it to its server, and the listener for these reports.

#include <cstdint>
#include <string>

#include "journal/journal.h"
#include "journal/status_record.h"
#include "sluice/status.h"

namespace sluice::engine {

/// What a node knows of its cluster.
struct ClusterView {
  /// A secret of 32 random bytes that only readers of the journal know. It is empty until the node
  /// has read the first claim (the record with which a node becomes the owner), and it changes only
  /// together with `epoch`.
  std::string secret;
  std::uint32_t format = 0;
  std::uint64_t epoch = 0;  // increases with each new owner
  /// The address of the node that made the last claim, or empty if that node has left. A standby
  /// may see its own address here, left by an earlier process.
  std::string owner;
  bool is_owner = false;
  /// Whether this node is the owner and may serve requests at the moment.
  bool has_lease = false;
  /// The journal offset of the last record that this node has accepted as valid (journal/chain.h).
  journal::Offset offset = -1;
  /// The number of journal records that this process skipped because another program wrote them.
  std::uint64_t foreign_records = 0;
  /// The cluster to which this node's data belongs, or 0 if it belongs to none yet.
  std::uint64_t cluster_id = 0;
  journal::ReplicaState replica_state = journal::ReplicaState::kStandby;
  /// Whether the node has read all records that the journal had when this process started.
  bool has_caught_up = false;
  /// Whether the journal has lost frames that some node still has, so that an operator has to
  /// choose which history the cluster continues.
  bool needs_recovery = false;
  /// Whether this standby has stopped following the journal, because its disk is full.
  bool waits_for_space = false;
  /// Whether this standby has so much free space that it could replace an owner whose disk is full.
  bool has_room = false;
  friend bool operator==(const ClusterView&, const ClusterView&) = default;
};

/// Receives the reports of a node. Its methods are called on the node's thread and must not block.
class ClusterListener {
 public:
  virtual ~ClusterListener() = default;
  /// Called when any field other than `offset` has changed. Once `is_owner` is true, call
  /// ClusterNode::TakeOver from another thread.
  virtual void OnChanged(const ClusterView& view) = 0;
  /// Called once if the node cannot continue. Its engine can then neither serve nor stop, so end
  /// the process without running destructors, which loses no data. The status gives the cause:
  /// - ABORTED: another node has taken over. Start the server again.
  /// - A record is missing (journal::refusal::IsMissingRecord). Start the server again.
  /// - UNAVAILABLE: the journal was unreachable during a stop.
  /// - DATA_LOSS or FAILED_PRECONDITION: the journal does not match the local data.
  virtual void OnFailed(const Status& status) = 0;
};

}  // namespace sluice::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the node of a cluster tells its server.

#include <cstdint>
#include <string>

#include "journal/journal.h"
#include "journal/notice.h"
#include "sluice/status.h"

namespace sluice::engine {

/// What a node knows of its cluster.
struct ClusterView {
  /// 32 random bytes that only readers of the journal know. Empty before the first claim is read.
  /// It changes only together with `epoch`.
  std::string secret;
  std::uint32_t format = 0;
  std::uint64_t epoch = 0;  // counts the owners
  /// The address in the last claim; empty after its writer has left. On a standby it may be the
  /// node's own, from an earlier process.
  std::string owner;
  bool is_owner = false;
  bool has_lease = false;             // it is the owner, and may serve requests
  journal::Offset offset = -1;        // of the last accepted record that this node has
  std::uint64_t foreign_records = 0;  // in the journal, and skipped by this process
  std::uint64_t cluster_id = 0;       // of this node's data; 0 while it has none
  journal::Standing standing = journal::Standing::kStandby;
  bool has_caught_up = false;   // with the records that the journal had when this process started
  bool needs_recovery = false;  // an operator has to choose between histories
  friend bool operator==(const ClusterView&, const ClusterView&) = default;
};

/// Called on the node's thread. Must not block.
class ClusterListener {
 public:
  virtual ~ClusterListener() = default;
  /// Something other than `offset` has changed. Once `is_owner`, call TakeOver from another thread.
  virtual void OnChanged(const ClusterView& view) = 0;
  /// The node cannot go on, and its engine can neither serve nor stop any more: end the process
  /// without destructors, which loses nothing. ABORTED: another node has taken over; start again.
  /// So for a missing record (journal::refusal::IsMissingRecord). UNAVAILABLE: the journal was away
  /// during a stop. DATA_LOSS, FAILED_PRECONDITION: journal and data do not fit. Called once.
  virtual void OnFailed(const Status& status) = 0;
};

}  // namespace sluice::engine

// SPDX-License-Identifier: Apache-2.0
#include "journal/repair_state.h"

#include <algorithm>

#include "base/printable.h"
#include "sluice/status.h"

namespace sluice::journal {

std::vector<StatusRecord> RepairState::Nodes() const {
  std::vector<StatusRecord> nodes = others;
  nodes.insert(nodes.begin(), own);
  return nodes;
}

bool RepairState::NeedsRecovery() const {
  const auto is_ahead = [this](const StatusRecord& node) {
    return node.replica_state == ReplicaState::kAhead &&
           node.data.recoveries >= own.recoveries.count;
  };
  return is_held || is_ahead(own) || std::ranges::any_of(others, is_ahead);
}

bool RepairState::HasFollower() const {
  return FollowsJournal(own.replica_state) || !Donors().empty();
}

std::vector<std::string> RepairState::Donors() const {
  std::vector<std::string> donors;
  for (const ReplicaState replica_state : {ReplicaState::kStandby, ReplicaState::kOwner}) {
    for (const StatusRecord& node : others) {
      const bool is_current = node.recoveries.floor >= own.recoveries.floor;
      if (node.replica_state == replica_state && is_current) donors.push_back(node.address);
    }
  }
  return donors;
}

Status RepairState::CheckCopy(const Position& copy, Offset first, bool is_in_journal) const {
  if (copy.cluster_id != cluster_id) return FailedPrecondition("it is not from this cluster");
  if (copy.link.offset < first) {
    return FailedPrecondition("it is too old: it ends at offset {}, and the journal begins at {}",
                              copy.link.offset, first);
  }
  // A copy with frames that the journal has lost is accepted until an operator decides against
  // them. The node is then ahead, whereas taking an older copy would choose a history.
  const bool is_discarded = !is_in_journal && copy.recoveries.count < own.recoveries.count;
  if (is_discarded || copy.link.offset <= own.recoveries.floor) {
    return FailedPrecondition("it is from before a recovery, and the journal does not continue it");
  }
  return {};
}

StatusOr<Recovery> RepairState::Choose(std::string_view from) const {
  if (!NeedsRecovery() && HasFollower()) return FailedPrecondition("the cluster needs no recovery");
  const std::vector<StatusRecord> nodes = Nodes();
  Recovery recovery;
  for (const StatusRecord& node : nodes) {
    recovery.count =
        std::max({recovery.count, node.recoveries.count + 1, node.data.recoveries + 1});
  }
  if (from == kFromJournal) return recovery;
  const auto chosen = std::ranges::find(nodes, from, &StatusRecord::address);
  if (chosen == nodes.end()) {
    return NotFound(
        "no reachable node has the address {}; `sluice cluster recover` lists the nodes",
        Printable(from));
  }
  if (FollowsJournal(chosen->replica_state)) return recovery;
  if (!chosen->data.is_known()) return FailedPrecondition("the node {} has no usable data", from);
  recovery.base_id = chosen->data.link.id;
  return recovery;
}

}  // namespace sluice::journal

// SPDX-License-Identifier: Apache-2.0
#include "journal/tail_scan.h"

#include <algorithm>
#include <utility>

#include "journal/refusals.h"

namespace sluice::journal {

StatusOr<bool> TailScan::Identify(Offset offset, const Header& header) {
  // Nodes that found a cluster at the same time have different ids, and the first one wins.
  const bool is_late_founder = header.id == header.cluster_id && offset > 0;
  // Such a writer was on a deleted journal of this name, or on its lost tail.
  const bool is_from_elsewhere = header.predecessor.offset >= offset;
  if (is_late_founder || is_from_elsewhere) return false;
  if (cluster_id_ != 0 && header.cluster_id != cluster_id_) return refusal::OtherCluster(offset);
  cluster_id_ = header.cluster_id;
  is_identified_ = true;
  return true;
}

void TailScan::Learn(const Recoveries& known) {
  recoveries_ = {std::max(recoveries_.count, known.count), std::max(recoveries_.last, known.last),
                 std::max(recoveries_.floor, known.floor)};
}

bool TailScan::Learn(Offset offset, const Recovery& recovery) {
  if (recoveries_.last >= recovery.read_to) return false;
  // The writers of status records report a recovery whose validity this node cannot judge.
  const bool is_valid = recovery.read_to >= std::exchange(read_to_min_, offset + 1);
  if (is_valid) recoveries_ = recovery.AppliedTo(recoveries_, offset);
  return is_valid;
}

}  // namespace sluice::journal

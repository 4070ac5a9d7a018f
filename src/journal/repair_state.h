// SPDX-License-Identifier: Apache-2.0
#pragma once

// Holds what a node knows about the repair of its cluster (README.md), and makes two decisions. The
// first is which copy of another node's data may replace this node's data. The second arises when
// the journal has lost frames that a node still has, so that their histories differ. An operator
// must then choose from which history to continue, and this file checks that choice, which is
// called a recovery.
//
// Threading: any thread; these are plain values.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "journal/status_record.h"

namespace sluice::journal {

/// An operator passes this instead of a node's address to continue from the journal's history.
inline constexpr std::string_view kFromJournal = "journal";

struct RepairState {
  /// Returns the status record of this node, followed by those of the other reachable nodes.
  [[nodiscard]] std::vector<StatusRecord> Nodes() const;
  /// Whether an operator has to choose between histories.
  [[nodiscard]] bool NeedsRecovery() const;
  /// Whether a reachable node is in sync with the journal, as a standby or as the owner.
  [[nodiscard]] bool HasFollower() const;
  /// The addresses from which this node can request a copy. The owner is last, since it is busiest.
  [[nodiscard]] std::vector<std::string> Donors() const;

  /// Checks that a copy whose data ends at `copy` may replace this node's data. `first` is the
  /// journal's first offset, and `is_in_journal` says whether the journal has the copy's last
  /// frame.
  /// Errors: FAILED_PRECONDITION, with the reason why the copy is unusable.
  Status CheckCopy(const Position& copy, Offset first, bool is_in_journal) const;
  /// Returns the recovery that continues from `from`, which is a node's address or kFromJournal.
  /// The caller has to set Recovery::read_to, which says how far it has read the journal.
  /// Errors: FAILED_PRECONDITION if no recovery is needed, or if the node has no usable data.
  /// NOT_FOUND if the node is not reachable.
  StatusOr<Recovery> Choose(std::string_view from) const;

  std::uint64_t cluster_id = 0;
  /// Whether no node may claim ownership, because some node has reported frames that the journal
  /// lacks (Chain::Verdict::kHold).
  bool is_held = false;
  StatusRecord own;
  std::vector<StatusRecord> others;
};

}  // namespace sluice::journal

// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a node knows about the repair of its cluster, and the rules that depend on it: which copy
// may replace its data, and from which history an operator may continue (README.md).
//
// Plain values; any thread.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "journal/status_record.h"

namespace sluice::journal {

/// The choice of a recovery that is not the address of a node.
inline constexpr std::string_view kFromJournal = "journal";

struct RepairState {
  /// This node, followed by the others.
  [[nodiscard]] std::vector<StatusRecord> Nodes() const;
  /// Whether an operator has to choose between histories.
  [[nodiscard]] bool NeedsRecovery() const;
  /// Whether a reachable node has data that the journal continues.
  [[nodiscard]] bool HasFollower() const;
  /// The addresses from which this node can request a copy. The owner is last, since it is busiest.
  [[nodiscard]] std::vector<std::string> Donors() const;

  /// Whether data at `copy` may replace that of this node. `first` is the journal's first offset.
  /// Errors: FAILED_PRECONDITION.
  Status CheckCopy(const Position& copy, Offset first, bool is_in_journal) const;
  /// The recovery that continues from a node or from kFromJournal, without its `read_to`.
  /// Errors: FAILED_PRECONDITION; NOT_FOUND for a node that is not reachable.
  StatusOr<Recovery> Choose(std::string_view from) const;

  std::uint64_t cluster_id = 0;
  bool is_held = false;  // the journal blocks claims
  StatusRecord own;
  std::vector<StatusRecord> others;
};

}  // namespace sluice::journal

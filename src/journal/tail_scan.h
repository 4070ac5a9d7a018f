// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a node that cannot follow the chain learns from the last records of the journal: to which
// cluster it belongs, and what operators have decided.
//
// A pure state machine. Threading: one thread.

#include <cstdint>

#include "journal/status_record.h"

namespace sluice::journal {

class TailScan {
 public:
  /// How far it reads back. This covers several frames of an idle cluster.
  static constexpr Offset kRecords = 64;

  /// `cluster_id` is that of the node's data, or 0 if it has none.
  TailScan(std::uint64_t cluster_id, Offset from, const Recoveries& known)
      : cluster_id_(cluster_id), read_to_min_(from), recoveries_(known) {}

  /// Returns false for a stray record, which proves nothing about the journal.
  /// Errors: the record shows that the journal belongs to another cluster.
  StatusOr<bool> Identify(Offset offset, const Header& header);
  void Learn(const Recoveries& known);
  /// Returns whether the recovery is certain to be valid.
  bool Learn(Offset offset, const Recovery& recovery);

  [[nodiscard]] bool is_identified() const { return is_identified_; }
  [[nodiscard]] std::uint64_t cluster_id() const { return cluster_id_; }
  [[nodiscard]] const Recoveries& recoveries() const { return recoveries_; }

 private:
  std::uint64_t cluster_id_;
  bool is_identified_ = false;
  Offset read_to_min_;  // no recovery has been stored from this offset on
  Recoveries recoveries_;
};

}  // namespace sluice::journal

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Collects what an out-of-sync node learns from the last records of the journal: to which cluster
// the journal belongs, and which recoveries operators have written (status_record.h). An
// out-of-sync node cannot follow the chain of valid records (chain.h), so it has no other way to
// learn these facts.
//
// Threading: one thread. The class is a pure state machine.

#include <cstdint>

#include "journal/status_record.h"

namespace sluice::journal {

class TailScan {
 public:
  /// The scan starts at most this many records before the end of the journal. On an idle cluster,
  /// they include several frames.
  static constexpr Offset kRecords = 64;

  /// `cluster_id` is the cluster of the node's data, or 0 if the node has no data. The scan starts
  /// at the offset `from`, and `known` has the recoveries that the node knows already.
  TailScan(std::uint64_t cluster_id, Offset from, const Recoveries& known)
      : cluster_id_(cluster_id), read_to_min_(from), recoveries_(known) {}

  /// Learns or checks the id of the cluster from a record. Returns false for a stray record, which
  /// proves nothing about the journal. A record is stray if its writer lost the race to found the
  /// cluster, or was following records that this journal does not have.
  /// Errors: FAILED_PRECONDITION if the record shows that the journal belongs to another cluster.
  StatusOr<bool> Identify(Offset offset, const Header& header);
  void Learn(const Recoveries& known);
  /// Applies a recovery if it is certain to be valid, and returns whether it was applied.
  bool Learn(Offset offset, const Recovery& recovery);

  [[nodiscard]] bool is_identified() const { return is_identified_; }
  [[nodiscard]] std::uint64_t cluster_id() const { return cluster_id_; }
  [[nodiscard]] const Recoveries& recoveries() const { return recoveries_; }

 private:
  std::uint64_t cluster_id_;
  bool is_identified_ = false;
  /// How far the writer of a recovery must have read the journal for the scan to trust that
  /// recovery. A recovery is void only if its writer had not read the previous valid recovery, and
  /// the scan has seen none from this offset on that could be valid.
  Offset read_to_min_;
  Recoveries recoveries_;
};

}  // namespace sluice::journal

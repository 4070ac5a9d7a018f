// SPDX-License-Identifier: Apache-2.0
#pragma once

// The two kinds of record with which the nodes repair a cluster (docs/format/journal.md). A status
// record tells the other nodes about its writer. A recovery records an operator's choice between
// histories, after the journal has lost frames: the cluster continues either from the journal or
// from a node's data.
//
// Threading: any thread; the functions are pure.
// Failure: decoding returns DATA_LOSS for a truncated body.

#include <cstdint>
#include <string>
#include <string_view>

#include "journal/record.h"

namespace sluice::journal {

/// How the data of a node relates to the journal.
enum class ReplicaState : std::uint8_t {
  kStandby = 1,
  kOwner = 2,
  /// The node has frames that the journal once confirmed but has since lost.
  kAhead = 3,
  /// The node's data is missing, damaged, too old, or from a history that was discarded.
  kNeedsCopy = 4,
};

[[nodiscard]] inline bool FollowsJournal(ReplicaState replica_state) {
  return replica_state == ReplicaState::kStandby || replica_state == ReplicaState::kOwner;
}

/// Identifies the last frame of a history. The default means that no frame is known.
struct FrameMark {
  LinkName link;
  Time time = absl::UnixEpoch();
  /// The number of recoveries before the frame.
  std::uint64_t recoveries = 0;

  [[nodiscard]] bool is_known() const { return link.id != 0; }
  friend bool operator==(const FrameMark&, const FrameMark&) = default;
};

struct StatusRecord {
  ReplicaState replica_state = ReplicaState::kStandby;
  std::string address;
  std::string cluster;
  /// The last frame of the writer's data.
  FrameMark data;
  /// The journal's last frame and its recoveries, as far as the writer knows. An out-of-sync node
  /// reads only the last records, so it learns these two values from the status records of other
  /// nodes.
  FrameMark journal;
  Recoveries recoveries;
  /// The digest of a token with which the writer is about to request a copy of another node's data,
  /// or empty. It lets that node check that the request comes from a node that can write to the
  /// journal.
  std::string grant;
  /// A text that tells the operator what the node is doing or waiting for.
  std::string activity;

  friend bool operator==(const StatusRecord&, const StatusRecord&) = default;
};

struct Recovery {
  /// The new value of Recoveries::count.
  std::uint64_t count = 0;
  /// The first offset that the writer had not read. If another valid recovery lies between that
  /// offset and this recovery, the writer did not know of that decision, so this recovery is void.
  Offset read_to = 0;
  /// The id of the frame from which the cluster continues, or 0 to continue from the journal.
  std::uint64_t base_id = 0;

  /// Returns the summary `before`, updated to include this recovery. `offset` is where this
  /// recovery is stored.
  [[nodiscard]] Recoveries AppliedTo(const Recoveries& before, Offset offset) const;
  friend bool operator==(const Recovery&, const Recovery&) = default;
};

/// A status record is stored as a record of Kind::kProbe with a body, so that releases up to 0.2.0
/// skip it.
[[nodiscard]] inline bool IsStatusRecord(const Record& record) {
  return record.header.kind == Kind::kProbe && !record.body.empty();
}

[[nodiscard]] std::string EncodeStatusRecord(const StatusRecord& status_record);
[[nodiscard]] StatusOr<StatusRecord> DecodeStatusRecord(std::string_view body);

[[nodiscard]] std::string EncodeRecovery(const Recovery& recovery);
[[nodiscard]] StatusOr<Recovery> DecodeRecovery(std::string_view body);

}  // namespace sluice::journal

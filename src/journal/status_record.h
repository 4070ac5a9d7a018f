// SPDX-License-Identifier: Apache-2.0
#pragma once

// The records with which the nodes of a cluster repair it (docs/format/journal.md). A status record
// tells the others about one node. A recovery is an operator's choice between histories.
//
// Pure functions; any thread. Failure: as in record.h.

#include <cstdint>
#include <string>
#include <string_view>

#include "journal/record.h"

namespace sluice::journal {

/// How the data of a node relates to the journal.
enum class ReplicaState : std::uint8_t {
  kStandby = 1,
  kOwner = 2,
  kAhead = 3,      // it has confirmed frames that the journal has lost
  kNeedsCopy = 4,  // it is missing, damaged, too old, or from a history that was discarded
};

[[nodiscard]] inline bool FollowsJournal(ReplicaState replica_state) {
  return replica_state == ReplicaState::kStandby || replica_state == ReplicaState::kOwner;
}

/// Identifies the last frame of a history. The default means that no frame is known.
struct FrameMark {
  LinkName link;
  Time time = absl::UnixEpoch();
  std::uint64_t recoveries = 0;  // before the frame

  [[nodiscard]] bool is_known() const { return link.id != 0; }
  friend bool operator==(const FrameMark&, const FrameMark&) = default;
};

struct StatusRecord {
  ReplicaState replica_state = ReplicaState::kStandby;
  std::string address;
  std::string cluster;
  FrameMark data;
  /// What the node knows of the journal. A node that reads only the last records learns it here.
  FrameMark journal;
  Recoveries recoveries;
  std::string grant;     // the digest of a token with which the node is about to request a copy
  std::string activity;  // for the operator

  friend bool operator==(const StatusRecord&, const StatusRecord&) = default;
};

struct Recovery {
  std::uint64_t count = 0;  // becomes Recoveries::count
  /// Its writer had read the offsets before this one. A later recovery makes this one void.
  Offset read_to = 0;
  /// The id of the frame from which the cluster continues, or 0 to continue from the journal.
  std::uint64_t base_id = 0;

  /// Returns `before` with this recovery, which is stored at `offset`.
  [[nodiscard]] Recoveries AppliedTo(const Recoveries& before, Offset offset) const;
  friend bool operator==(const Recovery&, const Recovery&) = default;
};

/// A status record is a probe with a body, so that earlier releases skip it.
[[nodiscard]] inline bool IsStatusRecord(const Record& record) {
  return record.header.kind == Kind::kProbe && !record.body.empty();
}

[[nodiscard]] std::string EncodeStatusRecord(const StatusRecord& status_record);
[[nodiscard]] StatusOr<StatusRecord> DecodeStatusRecord(std::string_view body);

[[nodiscard]] std::string EncodeRecovery(const Recovery& recovery);
[[nodiscard]] StatusOr<Recovery> DecodeRecovery(std::string_view body);

}  // namespace sluice::journal

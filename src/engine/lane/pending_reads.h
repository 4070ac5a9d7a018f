// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tracks the reads that a lane has requested, and the work that continues when each read completes.
//
// Threading: only the lane's thread uses it.
// Ownership: the overlay and the host must outlive it.

#include <cstdint>
#include <utility>
#include <variant>

#include "absl/container/flat_hash_map.h"
#include "engine/commands.h"
#include "engine/lane/lane_host.h"
#include "engine/ledger/overlay.h"
#include "engine/ledger/reads.h"

namespace sluice::engine {

/// A command that needed a record which is not in memory. It runs again after the read.
struct ColdCommand {
  Command command;
  Done done;
  int tries = 0;
};
struct PendingList {
  ListRead read;
  Done done;
};
struct PendingKeyList {
  FlowRead read;
  Done done;
};
struct PendingRecentKeys {
  core::Incarnation queue = 0;
  Done done;
};
struct PendingKeyScan {
  Done done;
};
struct PendingHistory {
  Done done;
  bool erases = false;
  bool notes_copies = false;
};

using PendingTaskRead =
    std::variant<ColdCommand, PendingList, PendingKeyList, PendingRecentKeys, PendingKeyScan,
                 PendingHistory, core::LoadWindow, core::LoadTurns, core::LoadTasks,
                 core::FindOldest, core::FindPurged, core::FindTombstones>;
using PendingRead = std::variant<PendingTaskRead, MessageRead>;

class PendingReads {
 public:
  PendingReads(const Overlay& overlay, LaneHost& host) : overlay_(overlay), host_(host) {}

  void Request(decltype(ReadRequest::what) what, PendingRead pending);
  /// Requests a read, and keeps a copy of `read` as the pending work that Take will return. Use it
  /// if handling the result needs only the original request.
  template <typename Read>
  void Request(const Read& read) {
    Request(read, read);
  }
  /// Removes and returns the work that waited for the read with this id. Call it once for each
  /// read.
  PendingRead Take(std::uint64_t id);

  [[nodiscard]] std::size_t size() const { return pending_.size(); }

 private:
  const Overlay& overlay_;
  LaneHost& host_;
  std::uint64_t next_id_ = 1;
  absl::flat_hash_map<std::uint64_t, PendingRead> pending_;
};

}  // namespace sluice::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The local log and store of a standby. A replica starts with the data that was recovered at
// startup, and adds the frames that arrive from the journal. The server and the simulator both use
// this class.
//
// A frame reaches the store only after the log is synced (ARCHITECTURE.md, rule 1). After a power
// cut the node may therefore be at an earlier position, from which it reads the journal again.
//
// A frame for which the disk has no room waits in memory. Such a replica leaves enough space to
// flush its store and to start again. The caller stops reading the journal until no frame waits.
//
// Threading: one thread.
// Ownership: the store must outlive the replica.
// Failure: every error is permanent and must not be retried (rule 5).

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "engine/recovery/recovery.h"
#include "engine/space/disk_space.h"
#include "journal/record.h"
#include "store/batch.h"

namespace sluice::engine {

class Replica {
 public:
  /// Requires: the log was opened with Durability::kOs, so that an append does not sync. The
  /// journal has made each frame durable already, and Sync covers many frames at once.
  /// `reserve_bytes` is Options::free_bytes_reserve.
  Replica(Recovered recovered, store::Store& store, std::uint64_t reserve_bytes);

  /// Appends a frame from the journal to the log. The cluster protocol must have accepted the frame
  /// as valid.
  Status AppendFrame(const journal::Position& position, std::string_view frame);
  /// Appends the waiting frames that now have room, syncs the log, and then applies the newly
  /// appended frames to the store.
  Status Sync();
  /// Like Sync, but uses the last space for the waiting frames, and fails if that is not enough.
  Status SyncAll();
  [[nodiscard]] bool waits_for_space() const { return !waiting_.empty(); }
  [[nodiscard]] DiskLevel disk_level() const { return disk_level_; }
  [[nodiscard]] bool is_synced() const { return waiting_.empty() && unapplied_.empty(); }

  /// Returns what recovery would find if the server started on this data now.
  /// Requires: is_synced().
  [[nodiscard]] const Recovered& recovered() const { return recovered_; }

 private:
  void MeasureRoom();
  Status AppendWaiting();

  Recovered recovered_;
  store::Store& store_;
  const std::uint64_t reserve_bytes_;
  DiskLevel disk_level_ = DiskLevel::kAmple;
  std::uint64_t room_bytes_ = 0;     // for the frames until the next Sync
  std::deque<std::string> waiting_;  // payloads for the log
  std::vector<store::Batch> unapplied_;
};

}  // namespace sluice::engine

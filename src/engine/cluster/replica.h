// SPDX-License-Identifier: Apache-2.0
#pragma once

// The local log and store of a standby. A replica starts with the data that was recovered at
// startup, and adds the frames that arrive from the journal. The server and the simulator both use
// this class.
//
// A frame reaches the store only after the log is synced (ARCHITECTURE.md, rule 1). After a power
// cut the node may therefore be at an earlier position, from which it reads the journal again.
//
// Threading: one thread.
// Ownership: the store must outlive the replica.
// Failure: every error is permanent and must not be retried (rule 5).

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/recovery/recovery.h"
#include "journal/record.h"
#include "store/batch.h"

namespace sluice::engine {

class Replica {
 public:
  /// Requires: the log was opened with Durability::kOs, so that an append does not sync. The
  /// journal has made each frame durable already, and Sync covers many frames at once.
  Replica(Recovered recovered, store::Store& store)
      : recovered_(std::move(recovered)), store_(store) {}

  /// Appends a frame from the journal to the log. The cluster protocol must have accepted the frame
  /// as valid.
  Status AppendFrame(const journal::Position& position, std::string_view frame);
  /// Syncs the log, and then applies the newly appended frames to the store.
  Status Sync();
  [[nodiscard]] bool is_synced() const { return unapplied_.empty(); }

  /// Returns what recovery would find if the server started on this data now.
  /// Requires: is_synced().
  [[nodiscard]] const Recovered& recovered() const { return recovered_; }

 private:
  Recovered recovered_;
  store::Store& store_;
  std::vector<store::Batch> unapplied_;
};

}  // namespace sluice::engine

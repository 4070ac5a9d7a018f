// SPDX-License-Identifier: Apache-2.0
#pragma once

// The data of a standby: recovery that goes on with the frames of the journal. Server and simulator
// use the same steps. Frames reach the store only after a sync of the log (ARCHITECTURE.md, rule
// 1), so after a power cut the node has an earlier position, and reads the journal from there.
//
// Threading: one thread. Ownership: the store outlives it.
// Failure: errors are final (rule 5).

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
  /// Requires: a log with Durability::kOs.
  Replica(Recovered recovered, store::Store& store)
      : recovered_(std::move(recovered)), store_(store) {}

  /// Appends an accepted frame to the log.
  Status Keep(const journal::Position& position, std::string_view frame);
  /// Syncs the log, and applies to the store what was kept.
  Status Sync();
  [[nodiscard]] bool is_synced() const { return unapplied_.empty(); }

  /// What a start on these data would find. Requires: is_synced.
  [[nodiscard]] const Recovered& recovered() const { return recovered_; }

 private:
  Recovered recovered_;
  store::Store& store_;
  std::vector<store::Batch> unapplied_;
};

}  // namespace sluice::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The objects that the task, message and job parts of a lane share. The lane provides all of them.

#include <utility>
#include <vector>

#include "engine/lane/engine_time.h"
#include "engine/lane/lane_host.h"
#include "engine/lane/outbox.h"
#include "engine/lane/pending_reads.h"
#include "engine/ledger/overlay.h"
#include "engine/space/disk_space.h"

namespace sluice::engine {

struct LaneContext {
  Overlay& overlay;        // changes go here and into the frame being filled
  const EngineTime& time;  // `now()` is the time of the call that is being handled
  PendingReads& reads;
  Outbox& outbox;
  LaneHost& host;
  const DiskLevel& disk;

  [[nodiscard]] bool is_stopped_for_disk() const { return disk >= DiskLevel::kFull; }

  /// Empties `removals`, and reports each removal to the host once it is durable.
  void Report(core::Removals* removals) const {
    std::vector<core::Removal> taken = removals->Take();
    if (taken.empty()) return;
    outbox.AddAction([&to = host, taken = std::move(taken)] {
      for (const core::Removal& removal : taken) to.OnWorkRemoved(removal);
    });
  }
};

}  // namespace sluice::engine

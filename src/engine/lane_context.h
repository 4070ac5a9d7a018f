// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the task half and the message half of a lane share. The lane owns all of it.

#include "engine/engine_time.h"
#include "engine/lane_host.h"
#include "engine/outbox.h"
#include "engine/overlay.h"
#include "engine/pending_reads.h"

namespace sluice::engine {

struct LaneContext {
  Overlay& overlay;        // changes go here and into the open frame
  const EngineTime& time;  // `now()` is the time of the call that is being handled
  PendingReads& reads;
  Outbox& outbox;
  LaneHost& host;

  /// Takes the removals, and reports them to the host once they are durable.
  void Report(core::Removals* removals) const {
    for (core::Removal& removal : removals->Take()) {
      outbox.AddAction([&to = host, removal = std::move(removal)] { to.OnWorkRemoved(removal); });
    }
  }
};

}  // namespace sluice::engine

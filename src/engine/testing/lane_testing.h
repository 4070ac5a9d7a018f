// SPDX-License-Identifier: Apache-2.0
#pragma once

// Helpers for tests that drive a lane themselves, without the threads of the engine.

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "engine/lane/lane.h"
#include "log/log.h"
#include "store/store.h"

namespace sluice::engine {

struct WrittenFrame {
  log::Position position = log::kBeginning;
  std::string payload;
};

/// Writes the frame to the log, then to the store, and reports both to the lane.
inline WrittenFrame WriteFrame(const Frame& frame, log::Log& log, store::Store& store, Lane& lane,
                               const env::ClockReading& clock) {
  std::vector<LogLocation> locations;
  WrittenFrame written{.payload = EncodeFrame(frame, &locations)};
  written.position = log.Append(written.payload).value();
  EXPECT_TRUE(log.Sync().ok());
  lane.OnCommitted(frame.number);
  EXPECT_TRUE(store.Apply(BatchForStore(frame, locations, written.position)).ok());
  lane.OnApplied(frame.number);
  lane.FinishRound(clock);
  return written;
}

/// Advances the time by `span`, deadline by deadline, and calls `settle` after each step.
template <typename Settle>
void RunLaneFor(Duration span, Lane& lane, Time* now, Settle settle) {
  const Time end = *now + span;
  while (lane.NextDeadline() <= end) {
    *now = std::max(*now, lane.NextDeadline());
    lane.FinishRound(*now);
    settle();
  }
  *now = end;
}

}  // namespace sluice::engine

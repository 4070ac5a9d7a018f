// SPDX-License-Identifier: Apache-2.0
#pragma once

// The numbers that show whether the engine is overloaded or stalled. Reading them needs neither the
// lane nor the disk, so they are available during a stall.

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "sluice/time.h"

namespace sluice::engine {

/// What a stalled engine waits for. kCpu means that the lane computes.
enum class StallCause : std::uint8_t { kDisk, kJournal, kCpu, kCount };
inline constexpr std::array<std::string_view, static_cast<std::size_t>(StallCause::kCount)>
    kStallCauseNames = {"disk", "journal", "cpu"};

/// A commit, or a round of the lane, that has lasted several seconds (threads/watchdog.h).
struct Stall {
  StallCause cause = StallCause::kDisk;
  Duration duration;  // in whole seconds
};

struct StallStats {
  std::array<std::uint64_t, kStallCauseNames.size()> counts = {};  // indexed by StallCause
  std::optional<Stall> current;
};

/// The counters count from the start of the process.
struct LoadStats {
  /// Refused because the inbox was full, or because too little of the call's deadline was left.
  std::uint64_t commands_refused = 0;
  std::uint64_t commands_dropped = 0;  // their clients had gone
  std::uint64_t inbox_commands = 0;
  /// Real time in which the lane has worked. It leaves out the commits that the lane does itself.
  Duration lane_busy_time;
  Duration commit_time;
  StallStats stalls;
};

}  // namespace sluice::engine

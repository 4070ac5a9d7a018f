// SPDX-License-Identifier: Apache-2.0
#pragma once

// Compares the disk's free space with the reserve (docs/adr/0015). The housekeeper and the
// simulator use the same arithmetic.
//
// Threading: any thread.

#include <cstdint>

#include "log/log.h"
#include "store/store.h"

namespace sluice::engine {

struct DiskSpace {
  /// Less than twice the reserve is free, so the history has to shrink.
  bool is_tight = false;
  /// The reserve is in use, or the log cannot prepare a segment, so new work is refused.
  bool is_low = false;
  /// Less than half of the reserve will be left once the store has flushed.
  bool is_critical = false;
  /// Less than FreeBytesLeftByAttempts will be left by then.
  bool is_exhausted = false;
  /// Less than FreeBytesLeftByPurges will be left by then.
  bool is_at_minimum = false;
  /// What will be free beyond the reserve once the store has flushed.
  std::uint64_t spare_bytes = 0;
};

/// A disk that does not report its free space counts as empty, unless the log lacks space.
[[nodiscard]] DiskSpace MeasureDiskSpace(std::uint64_t reserve_bytes, const log::Log& log,
                                         const store::Store& store);

}  // namespace sluice::engine

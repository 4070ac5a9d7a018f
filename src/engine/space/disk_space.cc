// SPDX-License-Identifier: Apache-2.0
#include "engine/space/disk_space.h"

#include <algorithm>
#include <limits>

#include "base/disk_reserve.h"

namespace sluice::engine {

DiskSpace MeasureDiskSpace(std::uint64_t reserve_bytes, const log::Log& log,
                           const store::Store& store) {
  // In this order, a flush in between is counted twice instead of being missed.
  const std::uint64_t unflushed = store.Stats().unflushed_bytes;
  const std::uint64_t free = log.FreeBytes().value_or(std::numeric_limits<std::uint64_t>::max());
  const std::uint64_t left = free - std::min(free, unflushed);
  const bool is_low = log.stats().is_space_low || free < reserve_bytes;
  return {.is_tight = is_low || free < 2 * reserve_bytes,
          .is_low = is_low,
          .is_critical = left < reserve_bytes / 2,
          .is_exhausted = left < FreeBytesLeftByAttempts(reserve_bytes),
          .is_at_minimum = left < FreeBytesLeftByPurges(reserve_bytes),
          .spare_bytes = is_low ? 0 : left - std::min(left, reserve_bytes)};
}

}  // namespace sluice::engine

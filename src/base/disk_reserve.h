// SPDX-License-Identifier: Apache-2.0
#pragma once

// The reserve is the last part of the disk, which new work and the server's own copies leave free
// (docs/adr/0015). This file says how far each of the remaining writers may go into it.
//
// Plain values; any thread.

#include <cstdint>

namespace sluice {

inline constexpr std::uint64_t kDiskReserveBytes = 128u << 20;

/// What the attempts of tasks leave free. It is more than merges leave, so that a purge or a
/// deletion can still free space after the queues have stopped.
[[nodiscard]] constexpr std::uint64_t FreeBytesLeftByAttempts(std::uint64_t reserve_bytes) {
  return reserve_bytes / 16 * 5;
}

/// What a merge or a rewrite of the store's tables leaves free. A flush may run at the same time.
[[nodiscard]] constexpr std::uint64_t FreeBytesLeftByMerges(std::uint64_t reserve_bytes) {
  return reserve_bytes / 4;
}

/// What moving the messages of a segment, or staging a backup, leaves free.
[[nodiscard]] constexpr std::uint64_t FreeBytesLeftByMoves(std::uint64_t reserve_bytes) {
  return reserve_bytes / 8;
}

/// What erasing the records of purged tasks leaves free.
[[nodiscard]] constexpr std::uint64_t FreeBytesLeftByPurges(std::uint64_t reserve_bytes) {
  return reserve_bytes / 8;
}

/// What a new segment of the log leaves free. The log goes furthest: the others can try again
/// later, but without a segment the server can neither run nor start.
[[nodiscard]] constexpr std::uint64_t FreeBytesLeftByLog(std::uint64_t reserve_bytes) {
  return reserve_bytes / 16;
}

/// The free space that an error recommends when the exact need is unknown. It covers the reserve
/// and the replay of the log after a usual crash.
inline constexpr std::uint64_t kAdvisedFreeBytes = 2 * kDiskReserveBytes;

}  // namespace sluice

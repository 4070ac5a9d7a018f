// SPDX-License-Identifier: Apache-2.0
#pragma once

// The two records that say whether erased data is still on a node's disk (docs/format/records.md).
// The lane counts erasures in a record that all nodes share. Each node then removes the erased
// bytes from its disk in a "sweep" (space/eraser.h), and notes in a record of its own how many
// erasures it has covered.
//
// Threading: any thread that may use the store may call these functions.
// Failure: readers return the errors of the store, and those that task_records.h describes.

#include <cstdint>
#include <optional>
#include <string>

#include "sluice/status.h"
#include "sluice/time.h"
#include "store/store.h"

namespace sluice::engine {

/// The record under store::kErasuresKey.
struct Erasures {
  std::uint64_t count = 0;
  Time last_time = absl::UnixEpoch();
};

/// The record under store::kErasureProgressKey.
struct ErasureProgress {
  /// The value of Erasures::count that the last complete sweep has covered.
  std::uint64_t swept_count = 0;
  std::optional<Time> last_sweep_began = std::nullopt;
  /// The time of the oldest erasure that no complete sweep has covered.
  std::optional<Time> pending_since = std::nullopt;
};

struct SweepTiming {
  /// A sweep waits until no erasure has arrived for this long, so that it covers a whole series.
  Duration delay = absl::ZeroDuration();
  /// The shortest time between the beginnings of two sweeps.
  Duration interval = absl::Hours(6);
};
/// A series of erasures that does not end delays its sweep by this much at most.
inline constexpr Duration kSweepDelayMax = absl::Hours(1);

/// Returns when the sweep that covers the last erasure may begin, or when it began. `now` tells
/// whether the clock has been set back, which must not delay a sweep.
[[nodiscard]] Time SweepDueTime(const Erasures& erasures, const ErasureProgress& progress,
                                const SweepTiming& timing, Time now);

[[nodiscard]] std::string EncodeErasures(const Erasures& erasures);
[[nodiscard]] std::string EncodeErasureProgress(const ErasureProgress& progress);
/// These two return a default value if the store has no such record.
StatusOr<Erasures> ReadErasures(const store::Store& store);
StatusOr<ErasureProgress> ReadErasureProgress(const store::Store& store);

/// Returns the time of the oldest erasure whose bytes may still be on this node's disk, if any.
/// `latest` is the lane's record, which the store may not have yet.
StatusOr<std::optional<Time>> ReadPendingErasure(const store::Store& store,
                                                 const Erasures& latest = {});

}  // namespace sluice::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes the history of finished tasks, and keeps it within its age and size. Only the list of
// buckets is in memory, and the oldest bucket is removed as a whole (docs/adr/0031).
//
// Threading: the lane's thread. Ownership: the overlay outlives it.

#include <span>
#include <vector>

#include "core/tasks/types.h"
#include "engine/ledger/overlay.h"
#include "engine/records/history_records.h"
#include "store/store.h"

namespace sluice::engine {

class TaskHistory {
 public:
  TaskHistory(const core::TaskLimits& limits, Overlay& overlay)
      : retention_(limits.history_retention),
        bytes_max_(limits.has_history() ? limits.history_bytes_max : 0),
        overlay_(overlay) {}

  /// Errors: those of the store and the records.
  Status Recover(const store::Store& store);

  void Append(std::span<const core::HistoryEntry> entries);
  /// Erases the entries of a deleted queue. They count towards the size until their bucket ends.
  void EraseQueue(core::Incarnation queue);
  /// Removes the buckets that exceed the age or the size.
  void Trim(Time now);
  /// Removes about `bytes` of the oldest entries, and returns the size of those that it removed.
  std::uint64_t FreeSpace(std::uint64_t bytes);

  [[nodiscard]] Time NextExpiry() const {
    return buckets_.empty() ? absl::InfiniteFuture() : buckets_.front().last_time + retention_;
  }
  /// Readers must not return older entries. Unset if the history is empty.
  [[nodiscard]] std::optional<Time> KeptSince(Time now) const;
  [[nodiscard]] std::span<const HistoryBucket> buckets() const { return buckets_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] bool is_enabled() const { return bytes_max_ > 0; }

 private:
  HistoryBucket& BucketForNext(Time end_time);
  void SaveNewestBucket();
  void RemoveOldestBucket();

  const Duration retention_;
  const std::uint64_t bytes_max_;
  Overlay& overlay_;
  std::vector<HistoryBucket> buckets_;  // oldest first
  std::uint64_t bytes_ = 0;
  HistoryNumber last_number_ = 0;
};

}  // namespace sluice::engine

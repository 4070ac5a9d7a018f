// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes the history of finished tasks, and keeps it within its limits of age and size. Consecutive
// entries are grouped into buckets. Only the list of buckets is in memory, and a bucket is removed
// as a whole (docs/adr/0031).
//
// The HTTP requests of the tasks are stored in separate buckets. When the history reaches its size
// limit, entries and requests are each entitled to half of that size. A request never outlives its
// entry, because it can only be read or erased through that entry.
//
// Threading: only the lane's thread uses it.
// Ownership: the overlay must outlive it.

#include <span>
#include <string>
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

  /// Loads the list of buckets. Errors: those of reading and decoding the records.
  Status Recover(const store::Store& store);

  void Append(std::span<const core::HistoryEntry> entries);
  void Append(std::span<const core::TaskCopy> copies);
  /// Erases an entry and its request. Both count towards the size until their buckets are removed.
  void Erase(const HistoryRow& row);
  /// Erases the history of a deleted queue. It counts towards the size until its buckets are
  /// removed.
  void EraseQueue(core::Incarnation queue);
  /// Removes buckets until the history is within its limits of age and size.
  void Trim(Time now);
  /// Removes about `bytes`, choosing buckets as for the size limit. Returns the bytes removed.
  std::uint64_t FreeSpace(std::uint64_t bytes);

  /// Returns the key under which the entry is stored, or nothing if its bucket has been removed.
  [[nodiscard]] std::optional<std::string> KeyOfEntry(HistoryAddress address) const;
  [[nodiscard]] Time NextExpiry() const;
  /// Returns the time before which readers must not return entries, or nothing if the history is
  /// empty.
  [[nodiscard]] std::optional<Time> KeptSince(Time now) const;
  /// Returns the buckets of all kinds, sorted by the number of their first entry.
  [[nodiscard]] std::span<const HistoryBucket> buckets() const { return buckets_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] bool is_enabled() const { return bytes_max_ > 0; }

 private:
  using Kind = HistoryBucket::Kind;
  using Buckets = std::vector<HistoryBucket>;

  void AppendEntry(const core::HistoryEntry& entry);
  /// Returns the current bucket of this kind, or a new bucket, extended to `last_number_`.
  HistoryBucket& BucketFor(Kind kind, Time end_time);
  void Put(HistoryBucket& bucket, std::string prefix, core::Incarnation queue, std::string value);
  /// Returns the bucket to remove first when space is short. Requires: there is a bucket.
  Buckets::iterator LeastNeeded();
  void Remove(Buckets::iterator bucket);

  const Duration retention_;
  const std::uint64_t bytes_max_;
  Overlay& overlay_;
  Buckets buckets_;
  std::uint64_t bytes_ = 0;
  HistoryNumber last_number_ = 0;
};

}  // namespace sluice::engine

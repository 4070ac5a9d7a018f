// SPDX-License-Identifier: Apache-2.0
#pragma once

// Writes the history of finished tasks, and keeps it within its age and size. Only the list of
// buckets is in memory, and a bucket is removed as a whole (docs/adr/0031). Requests have buckets
// of their own. When space is short, entries and requests can each claim half of it. A request
// never outlives its entry, through which alone it can be read or erased.
//
// Threading: the lane's thread. Ownership: the overlay outlives it.

#include <span>
#include <string>
#include <string_view>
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

  /// Until this is set, as in a cluster of an earlier format, entries contain their requests.
  void set_separates_requests(bool separates) { separates_requests_ = separates; }

  void Append(std::span<const core::HistoryEntry> entries);
  void Append(std::span<const core::TaskCopy> copies);
  /// Erases an entry with its request. It too counts towards the size until its buckets end.
  void Erase(const HistoryRow& row);
  /// Erases the history of a deleted queue. It counts towards the size until its buckets end.
  void EraseQueue(core::Incarnation queue);
  /// Removes the buckets that exceed the age or the size.
  void Trim(Time now);
  /// Removes about `bytes`, in the same order as for the size, and returns how many it removed.
  std::uint64_t FreeSpace(std::uint64_t bytes);

  [[nodiscard]] Time NextExpiry() const;
  /// Readers must not return older entries. Unset if the history is empty.
  [[nodiscard]] std::optional<Time> KeptSince(Time now) const;
  /// Of all kinds, by their first number.
  [[nodiscard]] std::span<const HistoryBucket> buckets() const { return buckets_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] bool is_enabled() const { return bytes_max_ > 0; }

 private:
  using Kind = HistoryBucket::Kind;
  using Buckets = std::vector<HistoryBucket>;

  void AppendEntry(const core::HistoryEntry& entry, Kind kind, std::string_view request);
  /// Extends a bucket of this kind to `last_number_`.
  HistoryBucket& BucketFor(Kind kind, Time end_time);
  void Put(HistoryBucket& bucket, std::string prefix, core::Incarnation queue, std::string value);
  /// The bucket to give up when space is short. Requires: there is one.
  Buckets::iterator LeastNeeded();
  void Remove(Buckets::iterator bucket);

  const Duration retention_;
  const std::uint64_t bytes_max_;
  Overlay& overlay_;
  bool separates_requests_ = false;
  Buckets buckets_;
  std::uint64_t bytes_ = 0;
  HistoryNumber last_number_ = 0;
};

}  // namespace sluice::engine

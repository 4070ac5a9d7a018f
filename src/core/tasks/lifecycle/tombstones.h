// SPDX-License-Identifier: Apache-2.0
#pragma once

// Erases expired tombstones. A tombstone is the entry that keeps the name of an ended task
// reserved. Lookups do not depend on this sweep, because they treat an expired tombstone as absent.
//
// The sweep runs one query at a time. Each query looks an hour ahead, so that an idle server can
// sleep until the next tombstone expires.
//
// Threading: one thread.

#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/btree_set.h"
#include "core/tasks/effects.h"
#include "core/tasks/ledger.h"
#include "core/tasks/types.h"

namespace sluice::core {

class TombstoneSweep {
 public:
  explicit TombstoneSweep(std::size_t rows_max) : rows_max_(rows_max) {}

  void RestoreFloor(Time floor);
  /// Makes the first query due.
  void Start(Time now) { next_query_ = now; }

  /// Tells the sweep that a tombstone was written.
  void Added(Time reserved_until);
  /// Tells the sweep that a new task has taken the name of an expired tombstone. The sweep must
  /// then not erase that name.
  void Reused(Incarnation queue, std::string_view task_id);

  /// Returns when the next query is due, or InfiniteFuture while a query is in progress.
  [[nodiscard]] Time due() const { return is_query_open_ ? absl::InfiniteFuture() : next_query_; }
  /// Requires: due() <= now.
  FindTombstones BeginQuery(Time now);
  void Found(const FindTombstones& request, std::span<const Tombstone> tombstones, bool is_complete,
             Time now, Ledger& ledger);

  /// Returns a time before which no stored tombstone expires.
  [[nodiscard]] Time floor() const { return floor_; }

 private:
  std::size_t rows_max_;
  Time floor_ = absl::InfinitePast();
  Time next_query_ = absl::InfiniteFuture();

  bool is_query_open_ = false;
  Time query_time_ = absl::InfinitePast();
  /// The earliest expiry among the tombstones that were added since the query began.
  Time added_first_ = absl::InfiniteFuture();
  // The names that were reused since the query began. The query's answer is out of date for them.
  // The number of expired tombstones bounds the size of this set.
  absl::btree_set<std::pair<Incarnation, std::string>> reused_;
};

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Erases expired tombstones, the reserved names of ended tasks. Lookups do not depend on it: they
// treat an expired tombstone as absent. There is one query at a time. It looks an hour ahead, so
// that an idle server wakes up only when a tombstone expires.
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

  /// A tombstone was written.
  void Added(Time reserved_until);
  /// A new task replaced an expired tombstone.
  void Reused(Incarnation queue, std::string_view task_id);

  /// When the next query is due; InfiniteFuture while one is open.
  [[nodiscard]] Time due() const { return is_query_open_ ? absl::InfiniteFuture() : next_query_; }
  /// Requires: due() <= now.
  FindTombstones BeginQuery(Time now);
  void Found(const FindTombstones& request, std::span<const Tombstone> tombstones, bool is_complete,
             Time now, Ledger& ledger);

  /// No tombstone expires earlier.
  [[nodiscard]] Time floor() const { return floor_; }

 private:
  std::size_t rows_max_;
  Time floor_ = absl::InfinitePast();
  Time next_query_ = absl::InfiniteFuture();

  bool is_query_open_ = false;
  Time query_time_ = absl::InfinitePast();
  Time added_first_ = absl::InfiniteFuture();  // the earliest expiry added since the query
  // Names reused since the query, for which its answer is out of date. Bounded by the number of
  // expired tombstones.
  absl::btree_set<std::pair<Incarnation, std::string>> reused_;
};

}  // namespace sluice::core

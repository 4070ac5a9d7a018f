// SPDX-License-Identifier: Apache-2.0
#pragma once

// The part of a flow's schedule that is in memory: the next entries, up to a bound. More entries
// are loaded from the ledger in the background, while the schedule changes.
//
// Invariant: every entry of the ledger's schedule with a key <= bound is in the window, unless its
// task is in flight or purged. A complete window has no bound and has all entries.
//
// Threading: one thread. Failure: none; an outdated answer is dropped, and the load is repeated.

#include <cstddef>
#include <functional>
#include <optional>
#include <span>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "core/tasks/flows/flow_record.h"
#include "core/tasks/model.h"

namespace sluice::core {

template <typename Entry>
class BasicWindow {
 public:
  /// A complete window of a queue without tasks. Requires: rows_max >= 1.
  BasicWindow(std::size_t rows_max, std::size_t rows_low);

  /// Makes the window empty and incomplete behind `bound`. For a restored queue.
  void StartAt(const Entry& bound);
  /// Removes all entries, after a purge.
  void Reset();

  /// For an entry that was added to the ledger, or whose task is no longer in flight.
  void Insert(const Entry& key);
  /// For an entry that was removed from the ledger, or whose task is in flight.
  void Erase(const Entry& key);

  /// Doubles the capacity unless it would exceed `rows_limit`.
  void Grow(std::size_t rows_limit);
  [[nodiscard]] std::size_t rows_max() const { return rows_max_; }

  [[nodiscard]] bool WantsLoad() const;
  /// Requires: WantsLoad(). Sets `*after` and `*rows_max` for the request.
  void BeginLoad(Entry* after, std::size_t* rows_max);
  /// `entries` follow `after` without a gap. Those for which `is_absent` holds are skipped: their
  /// tasks are in flight or purged.
  void Loaded(const Entry& after, std::span<const Entry> entries, bool is_complete,
              const std::function<bool(const Entry&)>& is_absent);

  [[nodiscard]] bool empty() const { return entries_.empty(); }
  [[nodiscard]] std::size_t size() const { return entries_.size(); }
  /// Requires: !empty().
  [[nodiscard]] const Entry& front() const { return *entries_.begin(); }
  [[nodiscard]] const absl::btree_set<Entry>& entries() const { return entries_; }
  /// See the invariant; nothing: the window is complete.
  [[nodiscard]] const std::optional<Entry>& bound() const { return bound_; }
  [[nodiscard]] bool is_loading() const { return load_ != Load::kNone; }

 private:
  // kDiscarded: a load is open whose answer must be ignored.
  enum class Load { kNone, kAsked, kDiscarded };

  void RecordChange(const Entry& key, bool is_present);
  void Trim();

  std::size_t rows_max_;
  std::size_t rows_low_;
  absl::btree_set<Entry> entries_;  // at most rows_max_ between calls
  std::optional<Entry> bound_;

  Load load_ = Load::kNone;
  Entry load_after_;
  // Changes behind the bound since the load began. The answer may be older or newer than each of
  // them, so the last change of a key decides.
  absl::btree_map<Entry, bool> changes_;  // at most changes_max()
  // Later changes were dropped to stay within that size.
  std::optional<Entry> changes_end_;
};

using Window = BasicWindow<ScheduleKey>;
/// A window over stored turns. It leaves out those of the flows in memory.
using TurnWindow = BasicWindow<Turn>;

}  // namespace sluice::core

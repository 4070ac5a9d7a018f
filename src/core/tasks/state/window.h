// SPDX-License-Identifier: Apache-2.0
#pragma once

// A window is the part of a flow's schedule that is in memory: its earliest entries, up to a bound.
// A flow is the tasks of one key, and its schedule has an entry for each task, in sending order.
// Further entries are loaded from the ledger in the background, and the schedule may change during
// such a load.
//
// Invariant: up to and including the bound, the window has every entry of the ledger's schedule,
// except for tasks that are in flight or purged. A "complete" window has no bound, and covers the
// whole schedule.
//
// Threading: one thread. Failure: none. If the answer to a load is out of date, the window drops it
// and asks for another load.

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
  /// Creates a complete, empty window. It holds up to `rows_max` entries, and wants a load when it
  /// is incomplete and has fewer than `rows_low`. Requires: rows_max >= 1.
  BasicWindow(std::size_t rows_max, std::size_t rows_low);

  /// Empties the window and sets its bound, so that the entries after `bound` will be loaded. Use
  /// it for a schedule that is already stored, as after a restart.
  void StartAt(const Entry& bound);
  /// Removes all entries and makes the window complete, as is needed after a purge.
  void Reset();

  /// Call this when an entry was added to the ledger, or when its task is no longer in flight.
  void Insert(const Entry& key);
  /// Call this when an entry was removed from the ledger, or when its task is now in flight.
  void Erase(const Entry& key);

  /// Doubles the capacity unless it would exceed `rows_limit`.
  void Grow(std::size_t rows_limit);
  [[nodiscard]] std::size_t rows_max() const { return rows_max_; }

  [[nodiscard]] bool WantsLoad() const;
  /// Begins a load, and sets `*after` and `*rows_max` for its request. Requires: WantsLoad().
  void BeginLoad(Entry* after, std::size_t* rows_max);
  /// Merges the answer to a load into the window. `entries` must follow `after` without a gap.
  /// An entry is skipped if `is_absent` returns true, which means that its task is in flight
  /// or purged.
  void Loaded(const Entry& after, std::span<const Entry> entries, bool is_complete,
              const std::function<bool(const Entry&)>& is_absent);

  [[nodiscard]] bool empty() const { return entries_.empty(); }
  [[nodiscard]] std::size_t size() const { return entries_.size(); }
  /// Requires: !empty().
  [[nodiscard]] const Entry& front() const { return *entries_.begin(); }
  [[nodiscard]] const absl::btree_set<Entry>& entries() const { return entries_; }
  /// Returns the position up to which the window covers the schedule, or nothing if it covers all
  /// of it.
  [[nodiscard]] const std::optional<Entry>& bound() const { return bound_; }
  [[nodiscard]] bool is_loading() const { return load_ != Load::kNone; }

 private:
  // kDiscarded means that a load is in progress, but its answer must be ignored.
  enum class Load { kNone, kAsked, kDiscarded };

  void RecordChange(const Entry& key, bool is_present);
  void Trim();

  std::size_t rows_max_;
  std::size_t rows_low_;
  absl::btree_set<Entry> entries_;  // has at most rows_max_ entries between calls
  std::optional<Entry> bound_;

  Load load_ = Load::kNone;
  Entry load_after_;
  // The entries beyond the bound that were inserted (true) or erased (false) since the load began.
  // The answer may or may not reflect each change, so the last change of an entry overrides the
  // answer. The map holds at most kChangesPerRow * rows_max_ entries.
  absl::btree_map<Entry, bool> changes_;
  // If set, changes to entries after this one were dropped to keep `changes_` within its limit.
  std::optional<Entry> changes_end_;
};

using Window = BasicWindow<ScheduleKey>;
/// A window over the stored turns of a queue, which say when the queue next looks at each flow. It
/// leaves out the turns of flows that are in memory.
using TurnWindow = BasicWindow<Turn>;

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The flows of a queue in memory. These are plain records, which flow_cache.h and flow_turns.h keep
// consistent with the ledger.
//
// Every queue has a first flow, which is always in memory and uses the queue's own schedule. A
// queue with one destination has no other. All further flows are stored, each with its own schedule
// and one turn, and are read into a cache when they are needed.

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "core/responsiveness.h"
#include "core/tasks/attempts/throttle.h"
#include "core/tasks/flows/flow_record.h"
#include "core/tasks/state/window.h"

namespace sluice::core {

struct Flow {
  Flow(Incarnation of_queue, Window empty_window)
      : queue(of_queue), window(std::move(empty_window)) {}

  Incarnation queue;
  FlowRecord record;
  bool is_stored = false;   // an empty flow stays in the cache after its record was erased
  bool is_changed = false;  // the record must be written again

  Window window;
  absl::btree_set<ScheduleKey> in_flight_entries;
  Responsiveness attempts;  // including those of tasks that have ended
  Throttle throttle;        // only while the queue throttles by key
  /// The schedule of an ordered flow has no times. This is the time and sequence of its oldest
  /// task, once a turn has found that it is not due.
  std::optional<ScheduleKey> oldest_due;

  /// The flow's place in QueueFlows::ready or `held`. Unset while it waits for an attempt to end.
  std::optional<ScheduleKey> turn;
  bool is_held = false;

  std::list<Flow>::iterator position;  // in the cache
  std::size_t cached_bytes = 0;        // zero while the flow is pinned

  /// A lower bound of the time at which the next task that is not in flight is due.
  [[nodiscard]] Time NextTaskTime() const {
    if (window.empty()) return window.bound() ? window.bound()->time : absl::InfiniteFuture();
    const ScheduleKey& front = window.front();
    return oldest_due && oldest_due->sequence == front.sequence ? oldest_due->time : front.time;
  }
};

/// The flows of all queues that are in memory, other than their first ones.
struct FlowCache {
  using Position = std::list<Flow>::iterator;

  std::list<Flow> pinned;     // with an open attempt or load
  std::list<Flow> evictable;  // the most recently used one is first
  std::size_t evictable_bytes = 0;
};

/// A scan of a queue's stored turns after a change that can make them late.
struct TurnReview {
  Turn after;
  Time until;
  std::uint64_t ticket_end = 0;  // later tickets were issued after the change
};

struct QueueFlows {
  QueueFlows(Flow first_flow, TurnWindow empty_window)
      : first(std::move(first_flow)), stored_turns(std::move(empty_window)) {}

  Flow first;
  absl::btree_map<std::string_view, FlowCache::Position> cached;  // by the key in the record

  // The turns of the flows in memory. Those in `held` may not use the reserve of slots.
  absl::btree_map<ScheduleKey, Flow*> ready;
  absl::btree_map<ScheduleKey, Flow*> held;
  /// The next turns of the flows that are not in memory.
  TurnWindow stored_turns;
  bool is_loading_records = false;

  std::optional<TurnReview> review;
  bool is_review_load_open = false;
  std::uint64_t backoff_generation = 0;

  /// Visits the flows in memory.
  template <typename Visit>
  void ForEach(const Visit& visit) {
    visit(first);
    for (const auto& [key, flow] : cached) visit(*flow);
  }
  template <typename Visit>
  void ForEach(const Visit& visit) const {
    visit(first);
    for (const auto& [key, flow] : cached) visit(std::as_const(*flow));
  }
};

}  // namespace sluice::core

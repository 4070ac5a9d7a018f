// SPDX-License-Identifier: Apache-2.0
#pragma once

// A flow in memory, and the turns of a queue's flows. These are plain records, which queue_flows.h
// and flow_turns.h keep consistent with the ledger.

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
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

  /// The flow's place in QueueTurns::ready or `held`. Unset while it waits for an attempt to end.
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

/// A scan of a queue's stored turns after a change that can make them late.
struct TurnReview {
  Turn after;
  Time until;
  std::uint64_t ticket_end = 0;  // later tickets were issued after the change
};

struct QueueTurns {
  explicit QueueTurns(TurnWindow empty_window) : stored(std::move(empty_window)) {}

  // The turns of the flows in memory. Those in `held` may not use the reserve of slots.
  absl::btree_map<ScheduleKey, Flow*> ready;
  absl::btree_map<ScheduleKey, Flow*> held;
  /// The next turns of the flows that are not in memory.
  TurnWindow stored;
  bool is_loading_records = false;

  std::optional<TurnReview> review;
  bool is_review_load_open = false;
  std::uint64_t backoff_generation = 0;

  /// Replaces the turn that a flow has in memory.
  void Set(Flow& flow, std::optional<ScheduleKey> turn) {
    const bool is_held = !flow.attempts.may_use_reserve();
    if (turn == flow.turn && is_held == flow.is_held) return;
    if (flow.turn) (flow.is_held ? held : ready).erase(*flow.turn);
    flow.turn = turn;
    flow.is_held = is_held;
    if (turn) (is_held ? held : ready).emplace(*turn, &flow);
  }
};

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// A flow in memory, and the turns of a queue's flows. These are plain records, which queue_flows.h
// and flow_turns.h keep consistent with the ledger.

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "core/responsiveness.h"
#include "core/tasks/attempts/throttle.h"
#include "core/tasks/flows/destination.h"
#include "core/tasks/flows/key_record.h"
#include "core/tasks/state/window.h"
#include "core/tasks/types.h"

namespace sluice::core {

/// Flows take turns with the others of their class, and the classes share the rate of the queue.
enum class PriorityClass : std::uint8_t {
  kPrompt,   // responding, and keeping up with its tasks
  kUntried,  // about to probe, or failing despite a recent success; includes the flows on disk
  kBacklog,  // responding, with tasks that are late or many unanswered requests
  kHeld,     // without a claim on the reserve until one of its attempts ends
  kFailing,
};
inline constexpr std::size_t kPriorityClassCount = 5;

/// Why a flow with a due task waits for its destination, or has a later turn.
enum class AdmissionWait : std::uint8_t { kNone, kThrottled, kNoSlot, kBehind };

/// The least delay of a flow that cannot wait for its destination in memory.
inline constexpr Duration kDeferral = absl::Seconds(30);
/// The turn of a paused key. Every flow that can leave memory needs one, and this one never comes.
inline constexpr Time kPausedTurn = absl::FromUnixSeconds(200'000'000'000);

struct Flow {
  Flow(Incarnation of_queue, Window empty_window)
      : queue(of_queue), window(std::move(empty_window)) {}

  Incarnation queue;
  FlowRecord record;
  bool is_stored = false;   // an empty flow stays in the cache after its record was erased
  bool is_changed = false;  // the record must be written again
  std::unique_ptr<KeyRecord> key_record;  // null if its key has none
  std::uint32_t redirections = 0;         // counts the changes of its key's URL and secret
  std::uint32_t resets = 0;               // counts the calls of ForgetReceiver

  Window window;
  absl::btree_set<ScheduleKey> in_flight_entries;
  Responsiveness attempts;  // including those of tasks that have ended
  Throttle throttle;        // only while the queue throttles by key
  /// The schedule of an ordered flow has no times. This is the time and sequence of its oldest
  /// task, once a turn has found that it is not due.
  std::optional<ScheduleKey> oldest_due;
  /// For statistics: the earliest known schedule time of an ordered flow's tasks that are not in
  /// flight.
  Time earliest_waiting = absl::InfiniteFuture();

  /// Set while the oldest task has failed, and blocks the others.
  std::unique_ptr<const KeyBlock> block;

  /// The flow's place in `turn_queue`, which is that of a class or of a destination. Unset while it
  /// waits for an attempt to end.
  std::optional<ScheduleKey> turn;
  TurnQueue* turn_queue = nullptr;
  AdmissionWait admission_wait = AdmissionWait::kNone;
  bool is_released =
      false;  // it has waited for its destination, and goes before those that still do

  std::list<Flow>::iterator position;  // in the cache
  std::size_t cached_bytes = 0;        // zero while the flow is pinned

  [[nodiscard]] const KeySettings& settings() const {
    static const KeySettings kNone;
    return key_record ? key_record->settings : kNone;
  }

  /// Keeps the open attempts and the earlier outcomes from affecting those that follow.
  void ForgetReceiver() {
    ++resets;
    attempts.Reset();
  }

  /// A lower bound of the time at which the next task that is not in flight is due.
  [[nodiscard]] Time NextTaskTime() const {
    if (window.empty()) return window.bound() ? window.bound()->time : absl::InfiniteFuture();
    const ScheduleKey& front = window.front();
    return oldest_due && oldest_due->sequence == front.sequence ? oldest_due->time : front.time;
  }
};

/// A scan of a queue's stored turns after a change that can make them late.
struct TurnRescan {
  Turn after;
  Time until;
  std::uint64_t ticket_end = 0;  // later tickets were issued after the change
};

struct QueueTurns {
  explicit QueueTurns(TurnWindow empty_window) : stored(std::move(empty_window)) {}

  struct ClassTurns {
    TurnQueue ready_queue;
    std::uint64_t next_start = 0;  // the virtual time of its next attempt
  };
  std::array<ClassTurns, kPriorityClassCount> classes;
  std::uint64_t virtual_time = 0;
  Time untried_paused_until = absl::InfinitePast();
  /// When each destination with waiting flows lets one of them try again.
  absl::btree_map<ScheduleKey, std::shared_ptr<Destination>> releases;
  std::uint64_t last_release = 0;
  Time deferred_recalled_at = absl::InfinitePast();
  Time last_deferred = absl::InfinitePast();

  /// The next turns of the flows that are not in memory.
  TurnWindow stored;
  bool is_loading_records = false;

  std::optional<TurnRescan> rescan;
  bool is_rescan_load_open = false;
  std::uint64_t backoff_generation = 0;

  TurnQueue& ready_queue(PriorityClass priority) {
    return classes[static_cast<std::size_t>(priority)].ready_queue;
  }
  [[nodiscard]] const TurnQueue& ready_queue(PriorityClass priority) const {
    return classes[static_cast<std::size_t>(priority)].ready_queue;
  }
  /// Nothing for a flow that has no turn, or waits for its destination.
  [[nodiscard]] std::optional<PriorityClass> ClassOf(const Flow& flow) const {
    for (std::size_t priority = 0; priority < kPriorityClassCount; ++priority) {
      if (flow.turn_queue == &classes[priority].ready_queue)
        return static_cast<PriorityClass>(priority);
    }
    return std::nullopt;
  }
  [[nodiscard]] Time NextRelease() const {
    return releases.empty() ? absl::InfiniteFuture() : releases.begin()->first.time;
  }

  /// Replaces the turn that a flow has in memory.
  static void Set(Flow& flow, std::optional<ScheduleKey> turn, TurnQueue& turn_queue) {
    flow.admission_wait = AdmissionWait::kNone;
    if (turn == flow.turn && &turn_queue == flow.turn_queue) return;
    if (flow.turn) flow.turn_queue->erase(*flow.turn);
    flow.turn = turn;
    flow.turn_queue = turn ? &turn_queue : nullptr;
    if (turn) turn_queue.emplace(*turn, &flow);
  }
  void Remove(Flow& flow) { Set(flow, std::nullopt, ready_queue(PriorityClass::kUntried)); }

  /// Postpones the turn of a flow. Deferred flows return at the rate of their queue, which bounds
  /// the cost of looking at them again. They keep their tickets, so that this writes nothing.
  void Defer(Flow& flow, Time earliest, const RateLimits& rate, Time now) {
    const AdmissionWait admission_wait = flow.admission_wait;
    last_deferred =
        FloorToMicros(std::clamp(last_deferred + absl::Seconds(1 / rate.max_dispatches_per_second),
                                 earliest, now + kRetryAfterMax));
    Set(flow, ScheduleKey{last_deferred, flow.turn->sequence},
        ready_queue(PriorityClass::kUntried));
    flow.admission_wait = admission_wait;
  }
};

}  // namespace sluice::core

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Defines the scheduler's state in memory. A flow is the tasks of one key. Flows line up to send in
// "ready queues". A turn is a flow's place in line: its entry in a ready queue, with the time at
// which it may send. A ticket is a number from a counter that orders turns with the same time.
// docs/internals/scheduler.md explains how they work together.
//
// These are plain records. queue_flows.h and flow_turns.h keep them consistent with the ledger.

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
#include "core/tasks/flows/turn_place.h"
#include "core/tasks/state/window.h"
#include "core/tasks/types.h"

namespace sluice::core {

/// Groups the flows by how well their receivers respond, so that failing keys cannot crowd out
/// healthy keys. A flow is "responding" if it has a recent success and no overdue requests. It
/// "owes a response" if its requests have gone unanswered (core/responsiveness.h). Each class has a
/// ready queue, whose flows are served round robin. The classes share the rate of the queue by
/// weight.
enum class PriorityClass : std::uint8_t {
  /// The flow is responding, and sends its tasks soon after they become due.
  kPrompt,
  /// The flow's next request will test whether its receiver works (a probe), or the flow keeps
  /// failing despite a recent success. Flows whose turn was postponed (QueueTurns::Defer) and flows
  /// on disk are also in this class.
  kUntried,
  /// The flow is responding, but its tasks are late or it has many unanswered requests.
  kBacklog,
  /// The flow may not use the last free slots, which are reserved for responding receivers
  /// (core/sharing.h). Usually the reason is that it owes a response.
  kHeld,
  /// The flow keeps failing, and has no recent success.
  kFailing,
};
inline constexpr std::size_t kPriorityClassCount = 5;

/// Why a flow has to wait although it has a due task. Admission control (admission.h) decides this.
enum class AdmissionWait : std::uint8_t {
  kNone,
  kThrottled,  // its destination is throttled
  kNoSlot,     // its destination has too many unanswered probes, or other flows wait for it
  kBehind,     // the queue's first flow (queue_flows.h) may have an earlier task of the same key
};

/// If too many flows already wait for a destination host (destination.h), a further flow's turn is
/// postponed by at least this long.
inline constexpr Duration kDeferral = absl::Seconds(30);

struct Flow {
  Flow(Incarnation of_queue, Window empty_window)
      : queue(of_queue), window(std::move(empty_window)) {}

  Incarnation queue;
  FlowRecord record;
  /// Whether the ledger has the record. An empty flow stays in the cache after its record is
  /// erased.
  bool is_stored = false;
  bool is_changed = false;  // the record must be written again
  AdmissionWait admission_wait = AdmissionWait::kNone;
  /// Whether the flow has just left a wait list of its destination, so that it goes before the
  /// flows that still wait.
  bool is_released = false;
  /// The settings and health of the key, or null if it has no record.
  std::unique_ptr<KeyRecord> key_record;
  std::uint32_t redirections = 0;  // counts the changes of its key's URL and secret
  std::uint32_t resets = 0;        // counts the calls of ForgetReceiver

  Window window;
  /// The schedule entries of the tasks in flight, which are not in `window`.
  absl::btree_set<ScheduleKey> in_flight_entries;
  /// Tracks all attempts of the flow, including those whose tasks have already ended.
  Responsiveness attempts;
  /// The key's own throttle. It is used only while the queue throttles each key separately.
  Throttle throttle;
  /// The schedule time and sequence of an ordered flow's oldest task. An ordered flow sends its
  /// tasks in the order of their creation, so its schedule does not say when they are due. This
  /// field is set once the scheduler has read the oldest task and found that it is not due yet.
  std::optional<ScheduleKey> oldest_due;
  /// The earliest known schedule time among an ordered flow's tasks that are not in flight. Only
  /// statistics use it.
  Time earliest_waiting = absl::InfiniteFuture();

  /// The oldest task of an ordered flow, while that task has failed and blocks the later tasks.
  std::unique_ptr<const KeyBlock> block;

  /// The flow's entry in `turn_queue`, which is a ready queue or a wait list of a destination. It
  /// is unset while the flow can only wait for a new task or for the end of an attempt.
  std::optional<TurnPlace> turn;
  TurnQueue* turn_queue = nullptr;

  /// The flow's position in the FlowCache.
  std::list<Flow>::iterator position;
  /// The size that the cache counts for the flow. It is zero while an open attempt or load keeps
  /// the flow from being evicted.
  std::size_t cached_bytes = 0;

  [[nodiscard]] const KeySettings& settings() const {
    static const KeySettings kNone;
    return key_record ? key_record->settings : kNone;
  }

  /// Forgets how the receiver has responded so far, for example because the key has a new URL.
  /// Attempts that are still open then no longer affect later attempts.
  void ForgetReceiver() {
    ++resets;
    attempts.Reset();
  }

  /// Returns a lower bound for the time at which the next waiting task is due.
  [[nodiscard]] Time NextTaskTime() const {
    if (window.empty()) return window.bound() ? window.bound()->time : absl::InfiniteFuture();
    const ScheduleKey& front = window.front();
    return oldest_due && oldest_due->sequence == front.sequence ? oldest_due->time : front.time;
  }
};

/// A background scan that recomputes a queue's stored turns, after a change that may allow their
/// flows to send earlier.
struct TurnRescan {
  Turn after;
  Time until;
  /// The first ticket that was issued after the change. Turns with this ticket or a later one were
  /// computed after the change, so the scan skips them.
  std::uint64_t ticket_end = 0;
};

struct QueueTurns {
  explicit QueueTurns(TurnWindow empty_window) : stored(std::move(empty_window)) {}

  struct ClassTurns {
    TurnQueue ready_queue;
    /// The virtual time at which the next attempt of this class starts (its start tag). Each
    /// attempt advances it by the cost of the class, and among the classes with a due flow, the
    /// lowest value goes first.
    std::uint64_t next_start = 0;
  };
  std::array<ClassTurns, kPriorityClassCount> classes;
  /// The start tag of the latest attempt, which is the clock of start-time fair queueing.
  std::uint64_t virtual_time = 0;
  /// No flow of the class kUntried may send before this time, because a destination's wait lists
  /// are full. We pause the whole class because postponing each flow would change their order.
  Time untried_paused_until = absl::InfinitePast();
  /// The destinations that have waiting flows, by the time at which each releases its next flow.
  absl::btree_map<ScheduleKey, std::shared_ptr<Destination>> releases;
  std::uint64_t last_release = 0;
  Time deferred_recalled_at = absl::InfinitePast();
  Time last_deferred = absl::InfinitePast();

  /// The earliest turns of the flows that are not in memory.
  TurnWindow stored;
  bool is_loading_records = false;

  std::optional<TurnRescan> rescan;
  bool is_rescan_load_open = false;
  /// A number that changes when all backoffs are reset. Destinations and flows on disk remember the
  /// number under which their backoff began, so a change ends these backoffs without visiting them.
  std::uint64_t backoff_generation = 0;

  TurnQueue& ready_queue(PriorityClass priority) {
    return classes[static_cast<std::size_t>(priority)].ready_queue;
  }
  [[nodiscard]] const TurnQueue& ready_queue(PriorityClass priority) const {
    return classes[static_cast<std::size_t>(priority)].ready_queue;
  }
  /// Returns the flow's class, or nothing if the flow has no turn or waits for its destination.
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

  /// Replaces the flow's turn in memory, and ends its AdmissionWait.
  static void Set(Flow& flow, std::optional<TurnPlace> turn, TurnQueue& turn_queue) {
    flow.admission_wait = AdmissionWait::kNone;
    if (turn == flow.turn && &turn_queue == flow.turn_queue) return;
    if (flow.turn) flow.turn_queue->erase(*flow.turn);
    flow.turn = turn;
    flow.turn_queue = turn ? &turn_queue : nullptr;
    if (turn) turn_queue.emplace(*turn, &flow);
  }
  void Remove(Flow& flow) { Set(flow, std::nullopt, ready_queue(PriorityClass::kUntried)); }

  /// Postpones (defers) the turn of a flow. The new turns are spaced out at the queue's rate, which
  /// bounds the cost of looking at these flows again. The flow keeps its ticket, because a new
  /// ticket would change a stored counter and so cause a write.
  void Defer(Flow& flow, Time earliest, const RateLimits& rate, Time now) {
    const AdmissionWait admission_wait = flow.admission_wait;
    last_deferred =
        FloorToMicros(std::clamp(last_deferred + absl::Seconds(1 / rate.max_dispatches_per_second),
                                 earliest, now + kRetryAfterMax));
    Set(flow, TurnPlace::At(last_deferred, flow.turn->ticket()),
        ready_queue(PriorityClass::kUntried));
    flow.admission_wait = admission_wait;
  }
};

}  // namespace sluice::core

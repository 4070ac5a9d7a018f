// SPDX-License-Identifier: Apache-2.0
#pragma once

// Defines the scheduler's state in memory. A flow is the tasks of one key. A flow that has
// something to send is either in a "ready queue", or in the line of its host, which in turn is in a
// ready queue. A turn is an entry in a ready queue, with the time at which it may send. A ticket is
// a number from a counter that orders turns with the same time. docs/internals/scheduler.md
// explains how they work together.
//
// These are plain records. queue_flows.h, flow_turns.h and host_line.h keep them consistent with
// the ledger.

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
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
#include "core/tasks/flows/priority.h"
#include "core/tasks/flows/turn_place.h"
#include "core/tasks/state/window.h"
#include "core/tasks/types.h"
#include "sluice/status.h"

namespace sluice::core {

struct Flow;
struct HostLine;

template <typename Owner>
using ReadyQueueOf = absl::btree_map<TurnPlace, Owner*>;
using ReadyQueue = ReadyQueueOf<Flow>;
using ReadyLines = ReadyQueueOf<HostLine>;

struct Flow {
  Flow(Incarnation of_queue, Window empty_window)
      : queue(of_queue), window(std::move(empty_window)) {}

  Incarnation queue;
  FlowRecord record;
  /// Whether the ledger has the record. An empty flow stays in the cache after its record is
  /// erased.
  bool is_stored = false;
  bool is_changed = false;  // the record must be written again
  /// Whether the turn is deferred because the queue's first flow (queue_flows.h) may have an
  /// earlier task of the same key.
  bool is_behind = false;
  /// The settings and health of the key, or null if it has no record.
  std::unique_ptr<KeyRecord> key_record;
  std::uint32_t redirections = 0;  // counts the changes of its key's URL and secret
  std::uint32_t resets = 0;        // counts the calls of ForgetReceiver

  Window window;
  /// The schedule entries of the tasks in flight, which are not in `window`.
  absl::btree_set<ScheduleKey> in_flight_entries;
  /// Tracks all attempts of the flow, including those whose tasks have already ended.
  Responsiveness attempts;
  std::weak_ptr<const Destination> last_host;  // of its last probe; only statistics use it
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

  /// The flow's place in `ready_queue` or in `line`. All three are unset while the flow can only
  /// wait for a new task or for the end of an attempt.
  std::optional<TurnPlace> turn;
  ReadyQueue* ready_queue = nullptr;
  HostLine* line = nullptr;
  std::int64_t failures_in_line = 0;  // its failures in a row when it joined the line

  /// The flow's position in the FlowCache.
  std::list<Flow>::iterator position;
  /// The size that the cache counts for the flow. It is zero while an open attempt or load keeps
  /// the flow from being evicted.
  std::size_t cached_bytes = 0;
  /// Whether the key's last two successes were less than a minute apart, and whether the cache
  /// therefore holds the flow in its protected segment.
  bool is_regular = false;
  bool is_protected = false;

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

/// The flows that wait for one host (host_line.h). A flow counts as "untried" unless its last
/// attempt failed. A flow forgets its failures when it is evicted, so all flows on disk are
/// untried.
struct HostLine {
  HostLine(std::uint64_t line_number, std::shared_ptr<Destination> of_host, TurnWindow window)
      : number(line_number), host(std::move(of_host)), stored(std::move(window)) {}

  std::uint64_t number;  // see TimeOfLine
  std::shared_ptr<Destination> host;
  /// The flows in memory, by their failures in a row and then by their tickets.
  absl::btree_map<std::pair<std::int64_t, std::uint64_t>, Flow*> flows;
  /// The earliest turns of the flows on disk.
  TurnWindow stored;
  std::uint64_t load = 0;  // the last value of LoadTurns::line that was issued for `stored`
  /// About the time since which the task of the oldest untried flow has been due.
  Time due_since = absl::InfiniteFuture();
  std::uint32_t turns_used = 0;

  std::optional<TurnPlace> turn;
  ReadyLines* ready_queue = nullptr;

  [[nodiscard]] bool may_have_stored() const { return !stored.empty() || stored.bound(); }
  [[nodiscard]] bool empty() const { return flows.empty() && !may_have_stored(); }
  [[nodiscard]] bool has_untried_in_memory() const {
    return !flows.empty() && flows.begin()->first.first == 0;
  }
  [[nodiscard]] bool has_untried() const { return has_untried_in_memory() || may_have_stored(); }
  [[nodiscard]] bool has_failed() const {
    return !flows.empty() && flows.rbegin()->first.first > 0;
  }

  /// Requires: the flow has no turn.
  void Add(Flow& flow, std::uint64_t ticket) {
    flow.turn = TurnPlace::At(TimeOfLine(number), ticket);
    flow.line = this;
    flow.failures_in_line = flow.attempts.failures_in_row();
    flows.emplace(std::pair(flow.failures_in_line, ticket), &flow);
  }
};

/// Where the first of some turns is, which are partly in memory and partly on disk.
enum class Source : std::uint8_t {
  kMemory,
  kWindow,   // it is the front of the window over the stored turns
  kUnknown,  // the window has to be loaded first
};
/// `in_memory` is the first turn in memory, or null. Without any turns, the result is kMemory.
[[nodiscard]] inline Source SourceOfFirst(const TurnPlace* in_memory, const TurnWindow& stored) {
  const auto precedes = [&](const Turn& turn) {
    return in_memory == nullptr || turn < in_memory->ToStored();
  };
  if (!stored.empty()) return precedes(stored.front()) ? Source::kWindow : Source::kMemory;
  return stored.bound() && precedes(*stored.bound()) ? Source::kUnknown : Source::kMemory;
}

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
    ReadyQueue ready_queue;
    ReadyLines ready_lines;
    /// Whether a flow has had the last turn of this class, so that a line that is due goes next.
    bool is_turn_of_line = false;
    /// The virtual time at which the next attempt of this class starts (its start tag). Each
    /// attempt advances it by the cost of the class, and among the classes with a due flow, the
    /// lowest value goes first.
    std::uint64_t next_start = 0;
    /// The flows that have moved from this class to a line since the class was last charged for it.
    std::uint32_t joins = 0;
  };
  std::array<ClassTurns, kPriorityClassCount> classes;
  /// The start tag of the latest attempt, which is the clock of start-time fair queueing.
  std::uint64_t virtual_time = 0;
  /// The lines of the hosts that have waiting flows, by their numbers.
  std::map<std::uint64_t, HostLine> lines;
  std::uint64_t last_line_load = 0;
  Time last_deferred = absl::InfinitePast();

  /// The earliest turns of the flows that are neither in memory nor in a line.
  TurnWindow stored;
  bool is_loading_records = false;

  std::optional<TurnRescan> rescan;
  bool is_rescan_load_open = false;
  /// A number that changes when all backoffs are reset. Destinations and flows on disk remember the
  /// number under which their backoff began, so a change ends these backoffs without visiting them.
  std::uint64_t backoff_generation = 0;

  ReadyQueue& ready_queue(PriorityClass priority) {
    return classes[static_cast<std::size_t>(priority)].ready_queue;
  }
  ReadyLines& ready_lines(PriorityClass priority) {
    return classes[static_cast<std::size_t>(priority)].ready_lines;
  }
  /// Returns the class in which the flow or its line has a turn, if it has one.
  [[nodiscard]] std::optional<PriorityClass> ClassOf(const Flow& flow) const {
    for (std::size_t priority = 0; priority < kPriorityClassCount; ++priority) {
      if (flow.line != nullptr ? flow.line->ready_queue == &classes[priority].ready_lines
                               : flow.ready_queue == &classes[priority].ready_queue)
        return static_cast<PriorityClass>(priority);
    }
    return std::nullopt;
  }

  /// Counts an attempt against the share of the class in which the flow or its line has a turn.
  void Charge(const Flow& flow) {
    const auto priority = static_cast<std::size_t>(*ClassOf(flow));
    ClassTurns& charged = classes[priority];
    virtual_time = std::max(virtual_time, charged.next_start);
    charged.next_start = virtual_time + kClassCosts[priority];
    charged.is_turn_of_line = flow.line == nullptr;
  }

  /// Returns null if there is no such line.
  [[nodiscard]] HostLine* FindLine(std::uint64_t number) {
    const auto found = lines.find(number);
    return found == lines.end() ? nullptr : &found->second;
  }
  /// Returns the window that covers a stored turn.
  [[nodiscard]] TurnWindow& WindowOf(const ScheduleKey& turn) {
    HostLine* const line = FindLine(LineNumberOf(turn.time));
    return line != nullptr ? line->stored : stored;
  }

  /// Removes the flow from its ready queue or its line. The line keeps its turn.
  static void Remove(Flow& flow) {
    flow.is_behind = false;
    if (flow.line != nullptr) flow.line->flows.erase({flow.failures_in_line, flow.turn->ticket()});
    if (flow.ready_queue != nullptr) flow.ready_queue->erase(*flow.turn);
    flow.turn.reset();
    flow.ready_queue = nullptr;
    flow.line = nullptr;
  }
  static void Remove(HostLine& line) {
    if (line.turn) line.ready_queue->erase(*line.turn);
    line.turn.reset();
    line.ready_queue = nullptr;
  }

  /// Replaces the turn in memory.
  static void Set(Flow& flow, TurnPlace turn, ReadyQueue& ready_queue) {
    flow.is_behind = false;
    Move(flow, turn, ready_queue);
  }
  static void Set(HostLine& line, TurnPlace turn, ReadyLines& ready_lines) {
    Move(line, turn, ready_lines);
  }

  /// Postpones (defers) the turn of a flow that is in no line. The new turns are spaced out at the
  /// queue's rate, which bounds the cost of looking at these flows again. The flow keeps its
  /// ticket, because a new ticket would change a stored counter and so cause a write.
  void Defer(Flow& flow, Time earliest, const RateLimits& rate, Time now) {
    last_deferred =
        FloorToMicros(std::clamp(last_deferred + absl::Seconds(1 / rate.max_dispatches_per_second),
                                 earliest, now + kRetryAfterMax));
    Set(flow, TurnPlace::At(last_deferred, flow.turn->ticket()),
        ready_queue(PriorityClass::kUntried));
  }

 private:
  template <typename Owner>
  static void Move(Owner& owner, TurnPlace turn, ReadyQueueOf<Owner>& ready_queue) {
    if (turn == owner.turn && &ready_queue == owner.ready_queue) return;
    Remove(owner);
    owner.turn = turn;
    owner.ready_queue = &ready_queue;
    const bool is_new = ready_queue.emplace(turn, &owner).second;
    SLUICE_CHECK(is_new, "two turns have the same place");
  }
};

}  // namespace sluice::core

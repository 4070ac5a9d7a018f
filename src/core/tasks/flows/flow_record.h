// SPDX-License-Identifier: Apache-2.0
#pragma once

// A flow is the part of a queue that has one key: its tasks, limits and backoff. This file has what
// is stored about a flow (docs/adr/0030). Every queue begins with one flow, the "first flow". That
// flow is special, because it uses the queue's own schedule and counters (queue_flows.h).
//
// Plain values; any thread.

#include <cstdint>
#include <optional>
#include <string>

#include "core/tasks/attempts/token_bucket.h"
#include "core/tasks/model.h"
#include "sluice/time.h"

namespace sluice::core {

/// Zero means that a limit is not set.
struct KeyLimits {
  double rate = 0;  // attempts per second
  std::int32_t burst = 0;
  std::int32_t concurrency = 0;

  friend bool operator==(const KeyLimits&, const KeyLimits&) = default;
};

/// A stored turn, which is the time at which a queue next looks at a flow. `sequence` is not a
/// task's sequence here, but a ticket: a number from a counter, which orders turns that have the
/// same time. Comparisons ignore `key`.
struct Turn : ScheduleKey {
  std::string key = {};
};

/// The saved throttle of a flow that was evicted while it was throttled.
struct StoredBackoff {
  std::uint64_t generation = 0;  // valid only while it equals QueueTurns::backoff_generation
  double rate_share = 1;
  Time paused_until;

  friend bool operator==(const StoredBackoff&, const StoredBackoff&) = default;
};

struct FlowRecord {
  std::string key;
  /// The limits from the header of the latest task.
  KeyLimits limits;
  bool is_ordered = false;
  /// The level of the token bucket. If it is unset, the bucket is full.
  std::optional<TokenBucket::Level> tokens;
  /// Whether all tasks of the flow are known to have the key `key`. Only the first flow needs this
  /// flag, because earlier releases gave that flow the key of its oldest task, whatever the keys of
  /// the other tasks were.
  bool is_attributed = false;

  // The queue's first flow does not use the following members.
  std::uint64_t task_count = 0;
  /// The queue's `purged_through` as of this record. If the queue's value is now higher, all tasks
  /// in `task_count` have been purged. A purge therefore need not rewrite every flow at once.
  Sequence purged_through = 0;
  /// The flow's first schedule entry if `is_head_exact`, and otherwise a position before it.
  ScheduleKey head;
  bool is_head_exact = false;
  /// The stored turn (see TurnPlace::ToStored and TimeOfLine). It may be earlier than necessary. It
  /// is too late only if the turn was postponed on purpose (QueueTurns::Defer), or if the queue has
  /// changed and the background scan (TurnRescan) has yet to correct it.
  ScheduleKey turn;
  /// Whether `turn` is later than the time at which the flow's first task is due. The cause is the
  /// flow's rate limit, its backoff, or a postponement (QueueTurns::Defer).
  bool is_delayed = false;
  std::optional<StoredBackoff> backoff;

  friend bool operator==(const FlowRecord&, const FlowRecord&) = default;
};

}  // namespace sluice::core

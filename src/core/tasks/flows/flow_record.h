// SPDX-License-Identifier: Apache-2.0
#pragma once

// A flow is the part of a queue that has one key: its tasks, limits and backoff. This file has what
// is stored about a flow (docs/adr/0030).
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

/// The time at which a queue looks at a flow next. `sequence` is a ticket that orders the turns of
/// the same time. Comparisons ignore `key`.
struct Turn : ScheduleKey {
  std::string key = {};
};

/// The throttle of a flow that had to leave memory while it was throttled.
struct StoredBackoff {
  std::uint64_t generation = 0;  // valid only while it equals QueueTurns::backoff_generation
  double rate_share = 1;
  Time paused_until;

  friend bool operator==(const StoredBackoff&, const StoredBackoff&) = default;
};

struct FlowRecord {
  std::string key;
  KeyLimits limits;  // from the latest task
  bool is_ordered = false;
  std::optional<TokenBucket::Level> tokens;  // unset: the bucket is full
  /// Only for the first flow: all of its tasks were added under `key`. Earlier releases gave that
  /// flow the key of its oldest task, whatever the others were.
  bool is_attributed = false;

  // The queue's first flow does not use the following members.
  std::uint64_t task_count = 0;
  Sequence purged_through = 0;  // if the queue's value is higher, all these tasks were purged
  /// The flow's first schedule entry if `is_head_exact`, and otherwise a position before it.
  ScheduleKey head;
  bool is_head_exact = false;
  /// May be earlier than necessary, but never later.
  ScheduleKey turn;
  /// The flow's rate or backoff has put `turn` after the time of its first task.
  bool is_delayed = false;
  std::optional<StoredBackoff> backoff;

  friend bool operator==(const FlowRecord&, const FlowRecord&) = default;
};

}  // namespace sluice::core

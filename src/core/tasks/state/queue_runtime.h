// SPDX-License-Identifier: Apache-2.0
#pragma once

// A queue in memory: its stored settings and counters, and its runtime state. A plain record;
// it changes only within a QueueChange (queue_change.h), and verify.cc has its invariants.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "core/sharing.h"
#include "core/tasks/attempts/throttle.h"
#include "core/tasks/attempts/token_bucket.h"
#include "core/tasks/effects.h"
#include "core/tasks/flows/flow.h"
#include "core/tasks/flows/queue_flows.h"
#include "core/tasks/flows/queue_options.h"
#include "core/tasks/model.h"
#include "core/tasks/state/activity.h"
#include "core/tasks/state/minute_counter.h"
#include "core/tasks/state/queue_scheduler.h"
#include "core/tasks/state/window.h"

namespace sluice::core {

/// A live task with at least one open attempt. It is not in the window. Its schedule entry stays in
/// the ledger, so that it is due again after a crash.
struct InFlightTask {
  Task task;
  std::int32_t open_attempts = 0;
  AttemptId latest = 0;  // the attempt of `task.progress.last_attempt`
};

/// What is known of the oldest live task, for expiry (expiry.h). Both lower bounds always hold; a
/// query raises them.
struct ExpiryState {
  Sequence sequence_min = 0;
  Time create_time_min = absl::InfinitePast();

  bool is_query_open = false;
  Sequence query_sequence_next = 0;  // the answer may lack tasks from this sequence on
  Time query_time;
  std::uint64_t ends_since_query = 0;
  std::optional<Sequence> loading;  // expired, and being loaded to be ended

  /// No live task has a lower sequence or an earlier creation.
  void RaiseBounds(Sequence sequence, Time create_time) {
    sequence_min = std::max(sequence_min, sequence);
    create_time_min = std::max(create_time_min, create_time);
  }
};

/// The erasure of purged tasks from the ledger (purge.h).
struct PurgeCleanup {
  bool is_running = false;
  Sequence next = 0;  // lower sequences are erased
  // Of the next step. Shrinks when rows of a step were cold again after their load, since they may
  // not fit into a small cache together.
  std::size_t rows_max = 1;
  bool is_query_open = false;
};

struct QueueRuntime {
  QueueRuntime(const Queue& q, const QueueOptions& o, TokenBucket b, std::size_t window_rows_max,
               std::size_t window_rows_low)
      : queue(q),
        options(o),
        bucket(b),
        capacity({q.config.rate.max_concurrent_dispatches, Capacity::kNoByteLimit}),
        flows(*this, Window(window_rows_max, window_rows_low)),
        turns(TurnWindow(window_rows_max, window_rows_low)) {}

  Queue queue;
  QueueOptions options;
  QueueCounters counters;
  std::optional<QueueCounters> counters_saved;  // as stored

  TokenBucket bucket;  // at the throttled rate; see ApplyRate
  Throttle throttle;   // unused while the queue throttles by key
  Capacity capacity;
  QueueFlows flows;
  QueueTurns turns;
  absl::flat_hash_map<Sequence, InFlightTask> in_flight_tasks;  // for lookup, never iterated
  Responsiveness attempts;  // including those of tasks that have ended
  std::int32_t attempts_of_live_tasks = 0;

  // The next task to be sent, while its body is being loaded.
  bool waits_for_next_owner = false;  // its only flow may not send during the hand-over
  std::optional<Sequence> loading_front;
  // The first task that was loaded last. If it is cold again, it is loaded alone: the others may
  // have evicted it from a small cache.
  std::optional<Sequence> loaded_front;

  ExpiryState expiry;
  PurgeCleanup cleanup;
  MinuteCounter executed;
  QueueActivity activity;
  SchedulerEntry scheduler_entry;
  /// Up to kFailingKeysShown of them, so that an overview can name some without a read.
  absl::btree_map<std::string, KeyHealth> failing_keys;
  Time key_erased_at = absl::InfinitePast();
  bool has_warned_of_headers = false;
  Time next_unknown_header_warning = absl::InfinitePast();
  Time next_url_warning = absl::InfinitePast();

  [[nodiscard]] Incarnation incarnation() const { return queue.incarnation; }
  [[nodiscard]] bool IsPurged(Sequence sequence) const { return sequence <= queue.purged_through; }
  [[nodiscard]] bool IsExpired(const TaskBody& body, Time now) const {
    return body.create_time + queue.config.task_ttl <= now;
  }

  [[nodiscard]] bool takes_turns() const { return queue.takes_turns; }
  /// Tasks must not escape from the settings of their key, so these keep flow control on.
  [[nodiscard]] bool has_key_settings() const { return counters.configured_key_count > 0; }
  /// People rely on the order of a queue that sends one task at a time, so it must opt in.
  [[nodiscard]] bool allows_flow_control() const {
    return has_key_settings() || options.flow_mode == FlowMode::kOn ||
           (options.flow_mode == FlowMode::kAutomatic &&
            queue.config.rate.max_concurrent_dispatches > 1);
  }
  /// Otherwise, the flows that are left take turns in one lane, and share the queue's throttle.
  [[nodiscard]] bool uses_flow_control() const { return takes_turns() && allows_flow_control(); }
  [[nodiscard]] bool applies_key_limits() const {
    return takes_turns() && (has_key_settings() || options.flow_mode != FlowMode::kOff);
  }
  [[nodiscard]] bool throttles_keys() const {
    return uses_flow_control() && !options.throttles_queue;
  }

  std::uint64_t NewTicket() { return ++counters.last_ticket; }
  ScheduleKey NewTurn(Time time) { return {time, NewTicket()}; }

  /// Sets the rate of the token bucket from the settings and the throttle. To be called after a
  /// change of either.
  void ApplyRate(Time now) {
    const RateLimits& rate = queue.config.rate;
    // A throttled queue has no burst: it would send the saved tokens to an overloaded target.
    bucket.Configure(throttle.RateFor(rate.max_dispatches_per_second),
                     throttle.is_slow() ? 1 : rate.max_burst_size, now);
  }
};

}  // namespace sluice::core

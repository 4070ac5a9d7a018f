// SPDX-License-Identifier: Apache-2.0
#pragma once

// A queue in memory: its stored settings and counters, and its runtime state. A plain record;
// lifecycle.h and the files named at the members keep it consistent.

#include <algorithm>
#include <cstdint>
#include <optional>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "core/tasks/activity.h"
#include "core/tasks/effects.h"
#include "core/tasks/minute_counter.h"
#include "core/tasks/model.h"
#include "core/tasks/queue_scheduler.h"
#include "core/tasks/throttle.h"
#include "core/tasks/token_bucket.h"
#include "core/tasks/window.h"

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
  QueueRuntime(const Queue& q, TokenBucket b, Window w)
      : queue(q), bucket(b), window(std::move(w)) {}

  Queue queue;
  QueueCounters counters;
  std::optional<QueueCounters> counters_saved;  // as stored

  TokenBucket bucket;  // at the throttled rate; see ApplyRate
  Throttle throttle;
  Window window;
  absl::flat_hash_map<Sequence, InFlightTask> in_flight_tasks;  // for lookup, never iterated
  absl::btree_set<ScheduleKey> in_flight_keys;                  // their schedule entries
  std::int32_t open_attempts = 0;                               // with those of ended tasks
  std::size_t open_bytes = 0;                                   // of their bodies

  // The first task of the window, while its body is being loaded.
  std::optional<Sequence> loading_front;
  // The first task that was loaded last. If it is cold again, it is loaded alone: the others may
  // have evicted it from a small cache.
  std::optional<Sequence> loaded_front;

  ExpiryState expiry;
  PurgeCleanup cleanup;
  MinuteCounter executed;
  QueueActivity activity;
  SchedulerEntry scheduler_entry;

  [[nodiscard]] Incarnation incarnation() const { return queue.incarnation; }
  [[nodiscard]] bool IsPurged(Sequence sequence) const { return sequence <= queue.purged_through; }
  [[nodiscard]] bool IsExpired(const TaskBody& body, Time now) const {
    return body.create_time + queue.config.task_ttl <= now;
  }
};

}  // namespace sluice::core

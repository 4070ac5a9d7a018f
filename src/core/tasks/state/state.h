// SPDX-License-Identifier: Apache-2.0
#pragma once

// The state machine's memory, with its ledger and effects: a plain record that the functions of
// this folder work on. README.md lists the files.
//
// Threading: one thread, that of the machine.

#include <deque>
#include <utility>

#include "absl/container/btree_set.h"
#include "core/clock_doubt.h"
#include "core/id_map.h"
#include "core/tasks/attempts/open_attempts.h"
#include "core/tasks/effects.h"
#include "core/tasks/flows/flow_cache.h"
#include "core/tasks/ledger.h"
#include "core/tasks/lifecycle/tombstones.h"
#include "core/tasks/state/catalogue.h"
#include "core/tasks/state/dead_letter_index.h"
#include "core/tasks/state/operation_index.h"
#include "core/tasks/state/queue_scheduler.h"
#include "core/tasks/types.h"

namespace sluice::core {

struct MachineState {
  MachineState(const TaskLimits& l, Ledger& led, Effects& eff)
      : limits(l),
        ledger(led),
        effects(eff),
        attempts(l.in_flight_max, l.in_flight_bytes_max),
        tombstones(l.purge_rows_max) {}

  const TaskLimits limits;
  Ledger& ledger;
  Effects& effects;

  Incarnation next_incarnation = 1;
  Sequence next_sequence = 1;
  std::uint64_t id_key = 0;
  IdMap id_numbers;  // from the sequence of a task to the number that its generated id encodes
  Time now = absl::InfinitePast();  // the latest of all calls
  ClockDoubt doubt;
  Duration doubt_at_start;  // the part of `doubt` from before Start
  /// The time for what cannot be undone: expiry of tasks, names, queue reservations.
  [[nodiscard]] Time sure_now() const { return doubt.Sure(now); }
  /// The time for reusing names. Most starts follow a time in which the server was off, and a
  /// client that waited for the end of a reservation must not be refused.
  [[nodiscard]] Time names_now() const { return sure_now() + doubt_at_start; }
  /// The time for max_retry_duration.
  [[nodiscard]] Time sure_now(const TaskProgress& progress) const {
    return doubt.SureSince(progress.first_dispatch_time.value_or(now), now);
  }

  /// False while the cluster may have nodes without flow control, the history and signatures.
  bool can_store_flows = true;
  [[nodiscard]] bool CanStoreFlows(const QueueRuntime& queue) const {
    return can_store_flows || queue.takes_turns();
  }
  /// The same for the records of keys, the origins of redriven tasks, and the options that came
  /// with them.
  bool can_store_keys = true;
  /// False while the cluster may have nodes that would drop all options of a queue with jitter.
  bool can_store_jitter = true;

  bool is_winding_down = false;  // see TaskMachine::WindDown

  FlowCache flow_cache;
  Destinations destinations;
  /// Queues whose flows may be waiting because the server's reserve is reached.
  absl::btree_set<Incarnation> queues_with_held_flows;
  Catalogue catalogue;
  QueueScheduler scheduler;
  OpenAttempts attempts;
  TombstoneSweep tombstones;
  DeadLetterIndex dead_letters;
  OperationIndex operations;
  /// The latest deleted queues whose names are not reserved, with the time of their deletion. Only
  /// for the warning that Google would refuse to reuse them.
  std::deque<std::pair<QueueName, Time>> deleted_queues;
};

}  // namespace sluice::core

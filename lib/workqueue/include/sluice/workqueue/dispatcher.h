// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs the keys of a queue in this process, with a limited number at the same time.
//
// A pass lists in-progress/ to recover the keys of processes that died, reads hints, and looks at
// the dead letters: three listings, whatever the backlog. Keys are claimed from a shortlist that
// one page of queued/ after the other keeps up to date; the pages of a large queue are spread over
// `sweep_round`, and are read at once when the shortlist runs low. A key of high priority that was
// queued without a hint is therefore found within one round.
//
// While no key is ready, a store that bills requests gets fewer than one per `pass_interval`: the
// dispatcher then reads one page and makes one of the three listings at a time.
//
// Threading: Run on one thread; it starts the threads of the runs. Ownership: the queue must
// outlive it. Failure: errors of the store are reported to `on_error`, and retried in the next
// pass. So are lost leases, and calls that the store has not responded to for 10 seconds.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>

#include "sluice/env/circuit_breaker.h"
#include "sluice/workqueue/handler.h"
#include "sluice/workqueue/queue.h"

namespace sluice::workqueue {

struct DispatcherOptions {
  std::size_t concurrency = 1;        // runs of this process at the same time
  std::size_t total_concurrency = 0;  // of all processes, approximately; 0: no limit
  /// Of all processes with the identity of this queue, approximately; 0: no limit.
  std::size_t owner_concurrency = 0;
  std::size_t batch_size = 0;       // runs that begin in one pass; 0: no limit
  std::int64_t attempts_max = 100;  // a key becomes a dead letter after this many runs; 0: never
  std::uint64_t runs_max = 0;       // Run returns after this many runs; 0: no limit
  Duration pass_interval = absl::Seconds(1);
  Duration sweep_round = absl::Seconds(60);
  std::size_t shortlist_capacity = 2000;
  /// The backoff after a failed run, by its attempt. Unset or zero: the backoff of the queue's
  /// options.
  std::function<Duration(std::int64_t attempt)> backoff;
  std::function<void(const FailureEvent&)> on_failure;  // called from any thread
  std::function<void(const Status&)> on_error;          // called from any thread
  /// Run returns when no key is in progress in any process, is due, or awaits another run. Dead
  /// letters remain, and so do keys that were queued for a later time and have never run.
  bool stops_when_empty = false;
  /// With `stops_when_empty`: called from time to time with a key that an idle dispatcher waits
  /// for, from one thread at a time.
  std::function<void(const KeyInfo&)> on_waiting = nullptr;
  /// Receives the results of the runs. While it has paused, keys that have failed stay in the
  /// queue, except for probes, and untried keys start at a limited rate, whatever their priority.
  std::shared_ptr<env::CircuitBreaker> circuit_breaker = nullptr;
};

/// Errors: INVALID_ARGUMENT if `owner_concurrency` is set and the queue has no identity.
[[nodiscard]] Status Validate(const DispatcherOptions& options, const QueueOptions& queue);

class Dispatcher {
 public:
  /// Requires: the options are valid.
  Dispatcher(WorkQueue* queue, Handler handler, DispatcherOptions options);
  ~Dispatcher();

  /// Runs keys until a stop is requested or the options end it, and returns when the last run has
  /// been settled. A stop request reaches the runs, too. Called once.
  void Run(const std::stop_token& stop);

  /// The steps of Run, for tests and for callers with threads of their own. Errors: of the first
  /// listing that failed.
  Status Pass();
  /// Reads the next page of the queue.
  Status ReadPage();
  /// Runs the best key on this thread. False if none can run now.
  bool RunNext(const std::stop_token& stop);

 private:
  class Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace sluice::workqueue

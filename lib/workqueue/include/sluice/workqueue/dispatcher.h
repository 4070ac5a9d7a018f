// SPDX-License-Identifier: Apache-2.0
#pragma once

// A dispatcher takes keys from a work queue and calls a handler for each of them in this process,
// with a limit on how many run at the same time.
//
// The dispatcher never needs the whole queue in memory. It keeps only a shortlist of the keys that
// should run next, and claims keys from that list, which reserves them for this process (see
// claim.h). To keep the shortlist up to date, it reads the queued keys from the object store, one
// page after another. Reading all pages once is called a round. For a large queue, the reads of a
// round are spread over `sweep_round`, but the next page is read immediately when the shortlist
// runs low. A high-priority key is therefore found within one round, or sooner if its producer left
// a hint, a note in the store that points to the key (see QueueOptions::leaves_hints).
//
// Every `pass_interval`, the dispatcher also makes a pass, which lists three things in the store,
// whatever the size of the backlog. It lists the keys in progress, to recover the keys of processes
// that died. It reads the hints. And it lists the dead letters, to know which keys need theirs
// removed after a success.
//
// If the store charges for requests, the dispatcher slows down while no key is ready, to fewer than
// one request per `pass_interval`. Each poll then reads one page and makes only one of the three
// listings.
//
// Threading: call Run from one thread. It starts the threads on which the handler runs.
// Ownership: the queue must outlive the dispatcher.
// Failure: errors from the store are reported to `on_error`, and the operation is retried in the
// next pass. Lost leases are reported too, and so is a call that has waited 10 seconds for the
// store's response.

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
  /// The maximum number of keys that this dispatcher runs at the same time.
  std::size_t concurrency = 1;
  /// The approximate limit on keys that run at the same time in all processes. 0 means no limit.
  std::size_t total_concurrency = 0;
  /// The approximate limit on keys that run at the same time under this process's owner name
  /// (QueueOptions::identity), which several processes can share. 0 means no limit.
  std::size_t owner_concurrency = 0;
  /// The maximum number of runs that start between one pass and the next. 0 means no limit.
  std::size_t batch_size = 0;
  /// The number of attempts after which a failing key becomes a dead letter. 0 means no limit.
  std::int64_t attempts_max = 100;
  /// The number of runs after which Dispatcher::Run returns. 0 means no limit.
  std::uint64_t runs_max = 0;
  Duration pass_interval = absl::Seconds(1);
  Duration sweep_round = absl::Seconds(60);
  std::size_t shortlist_capacity = 2000;
  /// Returns the delay before a key runs again after the given attempt has failed. If it is unset
  /// or returns zero, the exponential backoff of QueueOptions::backoff_period applies.
  std::function<Duration(std::int64_t attempt)> backoff;
  std::function<void(const FailureEvent&)> on_failure;  // called from any thread
  std::function<void(const Status&)> on_error;          // called from any thread
  /// Whether Dispatcher::Run returns once the queue has no work left, which means that no key is
  /// due, is in progress in any process, or is waiting to run again. Dead letters do not count as
  /// work, and neither do keys that were queued for a later time and have never run.
  bool stops_when_empty = false;
  /// With `stops_when_empty`, this is called from time to time while the dispatcher is idle but
  /// cannot return yet. It receives a key that the dispatcher is waiting for. It is called from one
  /// thread at a time.
  std::function<void(const KeyInfo&)> on_waiting = nullptr;
  /// If set, the breaker receives the results of the runs, and pauses retries when many keys fail
  /// in a row, so that an outage does not use up their attempts. During a pause, keys that have had
  /// no attempt yet start at a limited rate, whatever their priority. Keys that have failed stay in
  /// the queue, except for an occasional retry that tests whether the outage is over.
  std::shared_ptr<env::CircuitBreaker> circuit_breaker = nullptr;
};

/// Checks that a dispatcher can use `options` on a queue with the options `queue`.
/// Errors: INVALID_ARGUMENT if `owner_concurrency` is set and the queue has no identity.
[[nodiscard]] Status Validate(const DispatcherOptions& options, const QueueOptions& queue);

class Dispatcher {
 public:
  /// Requires: `options` passes Validate.
  Dispatcher(WorkQueue* queue, Handler handler, DispatcherOptions options);
  ~Dispatcher();

  /// Runs keys until a stop is requested on `stop`, or until `runs_max` or `stops_when_empty` ends
  /// the work. Returns once the outcome of the last run has been recorded. Running handlers see the
  /// stop request through Run::stop. Call it only once.
  void Run(const std::stop_token& stop);

  /// Makes one pass, which lists the keys in progress, the hints and the dead letters. Pass,
  /// ReadPage and RunNext are the steps of Run, for tests and for callers that manage their own
  /// threads.
  /// Errors: the error of the first listing that failed.
  Status Pass();
  /// Reads the next page of the queue into the shortlist.
  Status ReadPage();
  /// Claims the next key of the shortlist and runs it on the calling thread. Returns false if no
  /// key can run now.
  bool RunNext(const std::stop_token& stop);

 private:
  class Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace sluice::workqueue

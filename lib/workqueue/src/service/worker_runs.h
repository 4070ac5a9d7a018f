// SPDX-License-Identifier: Apache-2.0
#pragma once

// A worker's calls in flight, and the threads of its handler. Each call gets one response: from its
// handler, or from Drain if the handler is still running.
//
// Threading: any thread. Ownership: the destructor waits for the handlers.

#include <cstddef>
#include <memory>
#include <set>
#include <stop_token>

#include "env/thread_pool.h"
#include "key_backoff.h"
#include "service/outcome_wire.h"
#include "service/unary_method.h"
#include "sluice/env/mutex.h"
#include "sluice/env/system.h"
#include "sluice/workqueue/handler.h"
#include "system_defaults.h"

namespace sluice::workqueue {

class WorkerRuns {
 public:
  using Method = UnaryMethod<wire::ProcessRequest, wire::ProcessResponse>;

  WorkerRuns(Handler handler, std::size_t concurrency);

  /// Runs the key of a call as soon as a thread is free.
  void Add(Method::Call* call);
  /// Tells the handlers to stop, waits for them at most for `limit`, and postpones the remaining
  /// calls. Calls whose handler has not started, and later ones, are postponed immediately.
  void Drain(Duration limit);

 private:
  struct Pending {
    Method::Call* call;      // destroyed after the response
    const Run run;           // without `stop`
    bool has_begun = false;  // guarded by the mutex
  };

  void Process(const std::shared_ptr<Pending>& pending);
  /// False if the call already has a response.
  [[nodiscard]] bool Begin(const std::shared_ptr<Pending>& pending);
  /// Postpones all calls without a response, or only those whose handler has not begun.
  void PostponeAll(bool is_begun_included);
  /// No effect if the call already has a response.
  void Respond(const std::shared_ptr<Pending>& pending, const Outcome& outcome);
  /// Responds that the key must run again after this process has exited.
  Outcome Postpone() { return Outcome::Later(InterruptedDelay(random_)); }

  const Handler handler_;
  const env::SystemClock clock_;
  std::stop_source drain_;
  LockedRandom random_;
  env::Mutex mutex_;
  std::set<std::shared_ptr<Pending>> pending_ ABSL_GUARDED_BY(mutex_);
  env::CondVar responded_;
  env::ThreadPool pool_;  // its jobs use the other members, so it must be destroyed first
};

}  // namespace sluice::workqueue

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The thread that runs the callbacks of a LocalBroker. It counts them and the work that consumers
// report, so that tests can wait until nothing is in progress.
//
// Threading: any thread; callbacks must not call Drain or WaitUntilIdle.

#include <cstdint>
#include <memory>

#include "env/thread_pool.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::consumer {

class CallbackThread {
 public:
  using Function = env::Executor::Job;

  void Post(Function function);
  /// `delay` is real time.
  void PostAfter(Duration delay, Function function);
  /// Runs the callbacks that are due and discards the rest. A callback may call it, and may then
  /// destroy this object.
  void Stop() { thread_.Stop(); }
  /// Whether the caller is a callback.
  [[nodiscard]] bool IsCurrent() const { return thread_.IsCurrent(); }

  /// Adds to the number of functions that run on other threads.
  void AddWork(int count);

  /// Waits until all functions posted so far have run. Returns false after a timeout.
  bool Drain(Duration timeout = absl::InfiniteDuration());
  /// Waits until nothing runs or is about to run, here or elsewhere. Errors: DEADLINE_EXCEEDED says
  /// what is left.
  Status WaitUntilIdle(Duration timeout);

 private:
  struct Counts {
    env::Mutex mutex;
    env::CondVar changed;
    std::uint64_t posted ABSL_GUARDED_BY(mutex) = 0;
    std::uint64_t finished ABSL_GUARDED_BY(mutex) = 0;
    int delayed ABSL_GUARDED_BY(mutex) = 0;
    int work ABSL_GUARDED_BY(mutex) = 0;
  };

  // Shared with the running callback, which may destroy this object.
  const std::shared_ptr<Counts> counts_ = std::make_shared<Counts>();
  env::ThreadPool thread_{{.name = "local-broker"}};
};

}  // namespace sluice::consumer

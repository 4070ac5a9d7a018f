// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs jobs on background threads, at once or after a delay in real time. With one thread it is a
// serial executor and a timer. A thread starts when a job is due and no thread is idle. The queue
// is unbounded: callers limit the number of their jobs.
//
// Threading: any thread may call any method, and a job may destroy its own pool. Jobs run and are
// destroyed without a lock held. Ownership: the pool owns queued jobs.

#include <cstddef>
#include <cstdint>
#include <memory>

#include "env/executor.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/time.h"

namespace sluice::env {

class ThreadPool final : public Executor {
 public:
  /// What becomes of jobs that are not yet due when the pool stops, or are posted after it stopped.
  enum class Leftovers : std::uint8_t { kDiscard, kRun };

  struct Options {
    const char* name = "worker";  // of the threads, as in thread_name.h
    std::size_t threads_max = 1;
    Leftovers leftovers = Leftovers::kDiscard;
  };

  explicit ThreadPool(const Options& options);
  ThreadPool(const ThreadPool&) = delete;
  ThreadPool& operator=(const ThreadPool&) = delete;
  ~ThreadPool() override { Stop(); }

  /// Jobs start in the order in which they become due.
  void Post(Job job) override;
  void PostAt(MonotonicTime when, Job job);
  void PostAfter(Duration delay, Job job);

  /// Runs the jobs that are due, and those that they post, and joins the threads. With kRun,
  /// delayed jobs run early, and later ones inside Post. Idempotent. When a job calls it, the
  /// remaining jobs may run inside the call, and the job's thread exits after the job.
  void Stop();

  /// Whether Stop was called. A delayed job can tell from this that it may be running early.
  [[nodiscard]] bool is_stopping() const;
  /// The number of jobs that have not started.
  [[nodiscard]] std::size_t queued() const;
  /// Whether the caller is a job on one of the pool's threads.
  [[nodiscard]] bool IsCurrent() const;

 private:
  class State;
  const std::shared_ptr<State> state_;  // shared with the threads, one of which may outlive this
};

}  // namespace sluice::env

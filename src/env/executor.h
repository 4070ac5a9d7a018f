// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs work that no caller waits for, such as preparing the log's next segment. A caller cannot
// know when a job runs. Tests may run it at once (InlineExecutor) or at a chosen moment
// (SteppedExecutor), the server on a ThreadPool: the same code is deterministic in the
// simulation.
//
// Threading: any thread may call `Post`, jobs included.

#include <deque>
#include <utility>

#include "absl/functional/any_invocable.h"

namespace sluice::env {

class Executor {
 public:
  using Job = absl::AnyInvocable<void()>;

  virtual ~Executor() = default;
  /// Runs `job` once, now or later. The destructor runs the jobs that are still queued, unless the
  /// implementation says otherwise.
  virtual void Post(Job job) = 0;
};

/// Runs each job inside `Post`.
class InlineExecutor : public Executor {
 public:
  void Post(Job job) override { job(); }
};

/// Queues jobs until the test runs them; single-threaded. The destructor discards queued jobs, as a
/// crash does.
class SteppedExecutor : public Executor {
 public:
  void Post(Job job) override { jobs_.push_back(std::move(job)); }
  /// Runs the oldest job; false when there is none.
  bool RunOne() {
    if (jobs_.empty()) return false;
    Job job = std::move(jobs_.front());
    jobs_.pop_front();
    job();
    return true;
  }
  void Clear() { jobs_.clear(); }

 private:
  std::deque<Job> jobs_;
};

}  // namespace sluice::env

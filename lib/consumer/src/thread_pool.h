// SPDX-License-Identifier: Apache-2.0
#pragma once

// Threads for handlers, which may block. A thread is started when work waits and no thread is idle.
//
// Threading: Post from any thread. Ownership: the destructor runs what was posted, and waits for
// it.

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <thread>
#include <vector>

#include "executor.h"
#include "sluice/consumer/timers.h"

namespace sluice::consumer {

class ThreadPool final : public Executor {
 public:
  ThreadPool(std::size_t threads_max, Timers* timers)
      : threads_max_(threads_max), timers_(*timers) {}
  ThreadPool(const ThreadPool&) = delete;
  ThreadPool& operator=(const ThreadPool&) = delete;
  ~ThreadPool() override;

  void Post(Function function) override;
  /// The pool that this thread belongs to; null elsewhere.
  static ThreadPool* Current();

 private:
  void Work();

  const std::size_t threads_max_;
  Timers& timers_;    // learn what is under way
  std::mutex mutex_;  // guards the rest
  std::condition_variable posted_;
  std::deque<Function> functions_;
  std::size_t idle_ = 0;
  bool is_ending_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace sluice::consumer

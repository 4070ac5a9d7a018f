// SPDX-License-Identifier: Apache-2.0
#pragma once

// The threads on which handlers run. It reports its jobs to Timers::AddWork, and resumes the
// coroutines that suspend on its threads.
//
// Threading: any thread. Ownership: the destructor runs the queued jobs and waits for them.

#include <cstddef>

#include "env/executor.h"
#include "env/thread_pool.h"
#include "sluice/consumer/timers.h"

namespace sluice::consumer {

class HandlerPool final : public env::Executor {
 public:
  HandlerPool(std::size_t threads_max, Timers* timers)
      : timers_(*timers), threads_({.name = "handler", .threads_max = threads_max}) {}

  void Post(Job job) override;

 private:
  Timers& timers_;
  env::ThreadPool threads_;
};

}  // namespace sluice::consumer

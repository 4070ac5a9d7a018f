// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the runners of one consumer share.
//
// Threading: any thread. Ownership: the consumer owns it, and it outlives the runners.

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "env/executor.h"
#include "sluice/consumer/broker.h"
#include "sluice/consumer/codec.h"
#include "sluice/consumer/publisher.h"
#include "sluice/env/mutex.h"
#include "topology.h"

namespace sluice::consumer {

class WaitGroup {
 public:
  void Add() {
    const env::MutexLock lock(mutex_);
    ++count_;
  }
  void Done() {
    const env::MutexLock lock(mutex_);
    if (--count_ == 0) emptied_.NotifyAll();
  }
  [[nodiscard]] bool empty() {
    const env::MutexLock lock(mutex_);
    return count_ == 0;
  }
  /// Returns false after a timeout.
  bool WaitFor(Duration timeout) {
    const env::MutexLock lock(mutex_);
    return emptied_.WaitFor(mutex_, timeout,
                            [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return count_ == 0; });
  }

 private:
  env::Mutex mutex_;
  env::CondVar emptied_;
  std::size_t count_ ABSL_GUARDED_BY(mutex_) = 0;
};

struct Context {
  std::shared_ptr<Broker> broker;
  std::unique_ptr<SchemaReader> schemas;
  std::unique_ptr<env::Executor> pool;   // never runs a job inside Post; jobs may block
  std::unique_ptr<Publisher> publisher;  // for replies and dead letters
  /// Open receivers and queued Outcome::then functions. The consumer has stopped when it is empty.
  WaitGroup unfinished;
  Duration drain;  // ConsumerOptions::drain
  std::function<void(std::string_view)> log;
  /// Stops the consumer with this error.
  std::function<void(Status)> fail;
  /// Gets a subscription and its last known policy, and blocks to read the current one. Optional.
  std::function<DeadLetterPolicy(const std::string&, DeadLetterPolicy)> read_policy;
};

}  // namespace sluice::consumer

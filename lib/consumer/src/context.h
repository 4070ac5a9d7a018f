// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the handlers of one consumer share.
//
// Threading: any thread. Ownership: the consumer's; it outlives the handlers.

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <string_view>

#include "executor.h"
#include "sluice/consumer/broker.h"
#include "sluice/consumer/codec.h"
#include "sluice/consumer/publisher.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::consumer {

/// Counts what must end before the consumer has stopped.
class OpenEnds {
 public:
  void Add() {
    const std::lock_guard lock(mutex_);
    ++count_;
  }
  void Remove() {
    const std::lock_guard lock(mutex_);
    if (--count_ == 0) none_.notify_all();
  }
  [[nodiscard]] bool empty() {
    const std::lock_guard lock(mutex_);
    return count_ == 0;
  }
  /// False if there are still some at `limit`.
  bool Wait(env::MonotonicTime limit) {
    std::unique_lock lock(mutex_);
    const auto is_none = [this] { return count_ == 0; };
    if (limit != env::MonotonicTime::max()) return none_.wait_until(lock, limit, is_none);
    none_.wait(lock, is_none);
    return true;
  }

 private:
  std::mutex mutex_;
  std::condition_variable none_;
  std::size_t count_ = 0;
};

struct Context {
  std::shared_ptr<Broker> broker;
  std::unique_ptr<SchemaReader> schemas;
  std::unique_ptr<Executor> pool;
  std::unique_ptr<Publisher> publisher;  // of replies and dead letters
  OpenEnds open_ends;
  Duration drain;  // ConsumerOptions::drain
  std::function<void(std::string_view)> log;
  /// Stops the consumer with this error.
  std::function<void(Status)> fail;
};

}  // namespace sluice::consumer

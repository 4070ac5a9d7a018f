// SPDX-License-Identifier: Apache-2.0
#pragma once

// A thread with an event loop for clients. One is enough for many channels.
//
// Threading: any thread.
// Ownership: shared by its channels. Must not be destroyed on its own thread.
// Failure: Start fails if the process is out of descriptors.

#include <cstddef>
#include <memory>
#include <thread>

#include "net/event_loop.h"
#include "net/memory_budget.h"
#include "sluice/status.h"

namespace sluice::net {

class LoopThread {
 public:
  static constexpr std::size_t kMemoryBytesMax = std::size_t{512} * 1024 * 1024;

  /// `memory_bytes_max` is the budget of all connections of the thread.
  static StatusOr<std::shared_ptr<LoopThread>> Start(
      std::size_t memory_bytes_max = kMemoryBytesMax);
  LoopThread(const LoopThread&) = delete;
  LoopThread& operator=(const LoopThread&) = delete;
  ~LoopThread();

  [[nodiscard]] EventLoop* loop() { return loop_.get(); }
  [[nodiscard]] MemoryBudget* budget() { return &budget_; }

 private:
  LoopThread(std::unique_ptr<EventLoop> loop, std::size_t memory_bytes_max);

  const std::unique_ptr<EventLoop> loop_;
  MemoryBudget budget_;
  std::thread thread_;
};

}  // namespace sluice::net

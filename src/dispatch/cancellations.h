// SPDX-License-Identifier: Apache-2.0
#pragma once

// Remembers the queues whose attempts were cancelled. Cancellations are numbered, and the number of
// the latest one is called the generation. An attempt stores the generation when it starts, and is
// cancelled if its queue has a cancellation with a higher number. A cancellation therefore reaches
// an attempt wherever it is: waiting for a token, for a thread or for a response.
//
// Threading: any thread may call the methods. IsCancelled takes no lock for an attempt that started
// after the last cancellation.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>

#include "base/names.h"
#include "sluice/env/mutex.h"

namespace sluice::dispatch {

class Cancellations {
 public:
  [[nodiscard]] std::uint64_t generation() const { return generation_; }

  void Cancel(const QueueName& queue) {
    const env::MutexLock lock(mutex_);
    const std::uint64_t latest = ++generation_;
    latest_by_queue_[queue] = latest;
    if (latest_by_queue_.size() < 2 * kRemembered) return;
    std::erase_if(latest_by_queue_,
                  [latest](const auto& each) { return each.second + kRemembered < latest; });
  }

  [[nodiscard]] bool IsCancelled(const QueueName& queue, std::uint64_t started_in) const {
    if (started_in == generation_) return false;
    const env::MutexLock lock(mutex_);
    const auto found = latest_by_queue_.find(queue);
    return found != latest_by_queue_.end() && found->second > started_in;
  }

 private:
  // The minimum number of recent cancellations that are remembered. Older cancellations can be
  // forgotten, because their attempts ended long ago.
  static constexpr std::size_t kRemembered = 10'000;

  mutable env::Mutex mutex_;
  std::atomic<std::uint64_t> generation_ = 0;
  std::map<QueueName, std::uint64_t> latest_by_queue_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::dispatch

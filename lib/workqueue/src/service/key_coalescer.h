// SPDX-License-Identifier: Apache-2.0
#pragma once

// Queues keys for many callers. Requests for a key that was written just before wait for a moment,
// and are then one write: Cloud Storage takes one change of an object a second.
//
// A request never joins a write that is in flight: the key might then run before the request
// arrived.
//
// Threading: any thread; callbacks run on the pool.
// Ownership: queue and pool outlive it. A pool with Leftovers::kRun completes each request before
// it stops.
// Failure: RESOURCE_EXHAUSTED at once while too many requests wait; otherwise that of the queue.

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "env/thread_pool.h"
#include "sluice/env/mutex.h"
#include "sluice/workqueue/queue.h"

namespace sluice::workqueue {

class KeyCoalescer {
 public:
  using Done = std::function<void(const Status&)>;

  /// `interval`: from one write of a key to the next; zero: only requests that come during a write
  /// are coalesced.
  KeyCoalescer(WorkQueue* queue, env::ThreadPool* pool, Duration interval)
      : queue_(*queue), pool_(*pool), interval_(interval) {}

  void Enqueue(const std::string& key, const EnqueueOptions& options, Done done);

 private:
  static constexpr std::size_t kRequestsMax = 20'000;

  /// A key whose next write is scheduled or in flight.
  struct Entry {
    EnqueueOptions options;  // of all waiting requests
    std::vector<Done> waiting;
  };

  void Write(const std::string& key);

  WorkQueue& queue_;
  env::ThreadPool& pool_;
  const Duration interval_;
  env::Mutex mutex_;
  absl::flat_hash_map<std::string, Entry> entries_ ABSL_GUARDED_BY(mutex_);
  std::size_t requests_ ABSL_GUARDED_BY(mutex_) = 0;
};

/// One request that has the effect of both: the larger priority, and the earlier time.
[[nodiscard]] EnqueueOptions Coalesce(const EnqueueOptions& a, const EnqueueOptions& b);

}  // namespace sluice::workqueue

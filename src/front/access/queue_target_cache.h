// SPDX-License-Identifier: Apache-2.0
#pragma once

// The target overrides of queues, so that the check of a new task against its queue's token does
// not cost a second command on the engine's lane. Each change of a queue clears it.
//
// Threading: thread-safe. Limits: it starts over at kQueuesMax entries.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "core/tasks/target.h"
#include "sluice/env/mutex.h"

namespace sluice::front {

class QueueTargetCache {
 public:
  static constexpr std::size_t kQueuesMax = 16'384;

  /// On a miss, `*epoch` is the value to pass to Put after the queue has been read.
  [[nodiscard]] std::optional<core::QueueTargets> Find(std::string_view queue,
                                                       std::uint64_t* epoch);
  /// Does nothing if the cache was cleared since `epoch`, as `targets` may be out of date.
  void Put(std::string_view queue, const core::QueueTargets& targets, std::uint64_t epoch);
  void Clear();

 private:
  env::Mutex mutex_;
  absl::flat_hash_map<std::string, core::QueueTargets> targets_ ABSL_GUARDED_BY(mutex_);
  std::uint64_t epoch_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace sluice::front

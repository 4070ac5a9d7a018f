// SPDX-License-Identifier: Apache-2.0
#include "front/access/queue_target_cache.h"

namespace sluice::front {

std::optional<core::QueueTargets> QueueTargetCache::Find(std::string_view queue,
                                                         std::uint64_t* epoch) {
  const env::MutexLock lock(mutex_);
  *epoch = epoch_;
  const auto found = targets_.find(absl::string_view(queue.data(), queue.size()));
  if (found == targets_.end()) return std::nullopt;
  return found->second;
}

void QueueTargetCache::Put(std::string_view queue, const core::QueueTargets& targets,
                           std::uint64_t epoch) {
  const env::MutexLock lock(mutex_);
  if (epoch != epoch_) return;
  if (targets_.size() >= kQueuesMax) targets_.clear();
  targets_.insert_or_assign(std::string(queue), targets);
}

void QueueTargetCache::Clear() {
  const env::MutexLock lock(mutex_);
  targets_.clear();
  ++epoch_;
}

}  // namespace sluice::front

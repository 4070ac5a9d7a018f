// SPDX-License-Identifier: Apache-2.0
#include "admin/erasure/running_erasures.h"

#include <utility>

namespace sluice::admin {

std::shared_ptr<RunningErasures::Counts> RunningErasures::Begin(std::string resource) {
  auto counts = std::make_shared<Counts>();
  const env::MutexLock lock(mutex_);
  std::erase_if(counts_, [](const auto& each) { return each.second.expired(); });
  counts_.emplace(std::move(resource), counts);
  return counts;
}

responses::ErasureProgress RunningErasures::ProgressOf(const std::string& resource) const {
  responses::ErasureProgress progress;
  const env::MutexLock lock(mutex_);
  for (auto [at, end] = counts_.equal_range(resource); at != end; ++at) {
    const std::shared_ptr<const Counts> counts = at->second.lock();
    if (counts == nullptr) continue;
    ++progress.running;
    progress.read += counts->read;
    progress.erased += counts->erased;
  }
  return progress;
}

}  // namespace sluice::admin

// SPDX-License-Identifier: Apache-2.0
#include "service/key_coalescer.h"

#include <algorithm>
#include <utility>

namespace sluice::workqueue {

EnqueueOptions Coalesce(const EnqueueOptions& a, const EnqueueOptions& b) {
  EnqueueOptions both{.priority = std::max(a.priority, b.priority)};
  if (a.not_before && b.not_before) both.not_before = std::min(*a.not_before, *b.not_before);
  return both;
}

void KeyCoalescer::Enqueue(const std::string& key, const EnqueueOptions& options, Done done) {
  {
    const env::MutexLock lock(mutex_);
    if (requests_ < kRequestsMax) {
      ++requests_;
      const auto [found, is_new] = entries_.try_emplace(key);
      Entry& entry = found->second;
      entry.options = entry.waiting.empty() ? options : Coalesce(entry.options, options);
      entry.waiting.push_back(std::move(done));
      if (is_new) pool_.Post([this, key] { Write(key); });
      return;
    }
  }
  done(ResourceExhausted("too many requests ({}) are waiting for the store", kRequestsMax));
}

void KeyCoalescer::Write(const std::string& key) {
  Entry taken;
  {
    const env::MutexLock lock(mutex_);
    const auto found = entries_.find(key);
    if (found->second.waiting.empty()) {
      entries_.erase(found);
      return;
    }
    std::swap(taken, found->second);
  }
  const Status status = queue_.Enqueue(key, taken.options);
  {
    const env::MutexLock lock(mutex_);
    requests_ -= taken.waiting.size();
    const auto entry = entries_.find(key);
    if (entry->second.waiting.empty() && interval_ == absl::ZeroDuration()) {
      entries_.erase(entry);
    } else {
      pool_.PostAfter(interval_, [this, key] { Write(key); });
    }
  }
  for (const Done& done : taken.waiting) done(status);
}

}  // namespace sluice::workqueue

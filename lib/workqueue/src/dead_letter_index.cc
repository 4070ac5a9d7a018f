// SPDX-License-Identifier: Apache-2.0
#include "dead_letter_index.h"

#include <utility>

#include "settlement.h"
#include "sluice/workqueue/key.h"

namespace sluice::workqueue {

Status DeadLetterIndex::Read() {
  absl::flat_hash_map<std::string, Time> completed;
  {
    const env::MutexLock lock(mutex_);
    completed = std::exchange(completed_, {});
  }
  SLUICE_ASSIGN_OR_RETURN(
      const ListPage page,
      context_.store.List({.prefix = std::string(PrefixOf(KeyState::kDeadLetter))}));
  absl::flat_hash_set<std::string> keys;
  for (const Object& dead : page.objects) {
    std::string key(KeyOf(dead.name));
    const auto success = completed.find(key);
    if (success != completed.end() && dead.created <= success->second) {
      IgnoreError(DeleteWithRetries(context_, dead.name, dead.version), "it may be revived");
    } else {
      keys.insert(std::move(key));
    }
  }
  context_.metrics.Set("workqueue_dead_lettered_keys", static_cast<double>(keys.size()));
  const env::MutexLock lock(mutex_);
  is_complete_ = !page.has_more;
  keys_ = std::move(keys);
  return absl::OkStatus();
}

void DeadLetterIndex::Invalidate() {
  const env::MutexLock lock(mutex_);
  is_complete_ = false;
}

bool DeadLetterIndex::MayHave(const std::string& key) const {
  const env::MutexLock lock(mutex_);
  return !is_complete_ || completed_.size() >= kCompletedMax || keys_.contains(key);
}

void DeadLetterIndex::Completed(const std::string& key, Time now) {
  const env::MutexLock lock(mutex_);
  if (completed_.size() < kCompletedMax) completed_[key] = now;
}

}  // namespace sluice::workqueue

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Counts what each running erasure has done, so that a second call can ask for its progress.
//
// Threading: any thread.
// Ownership: an erasure is listed for as long as it holds its counts.

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "responses/tasks.h"
#include "sluice/env/mutex.h"

namespace sluice::admin {

class RunningErasures {
 public:
  struct Counts {
    std::atomic<std::uint64_t> read = 0;
    std::atomic<std::uint64_t> erased = 0;
  };

  /// `resource` is the full name of a queue or a topic.
  [[nodiscard]] std::shared_ptr<Counts> Begin(std::string resource);
  [[nodiscard]] responses::ErasureProgress ProgressOf(const std::string& resource) const;

 private:
  mutable env::Mutex mutex_;
  std::multimap<std::string, std::weak_ptr<Counts>> counts_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::admin

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The pins of a log: each keeps the segments that existed when it was made.
//
// Threading: any thread.

#include <cstdint>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "log/log.h"
#include "sluice/env/mutex.h"

namespace sluice::log {

/// The oldest segment that each pin keeps. Shared by the log and its pins, which may outlive it.
struct Pins {
  env::Mutex mutex;
  std::multiset<std::uint32_t> oldest ABSL_GUARDED_BY(mutex);
};

class SegmentPin : public Log::Pin {
 public:
  SegmentPin(std::shared_ptr<Pins> pins, std::uint32_t oldest, std::vector<Log::PinnedFile> files)
      : pins_(std::move(pins)), oldest_(oldest), files_(std::move(files)) {}
  ~SegmentPin() override {
    const env::MutexLock lock(pins_->mutex);
    pins_->oldest.erase(pins_->oldest.find(oldest_));
  }
  [[nodiscard]] const std::vector<Log::PinnedFile>& files() const override { return files_; }

 private:
  const std::shared_ptr<Pins> pins_;
  const std::uint32_t oldest_;
  const std::vector<Log::PinnedFile> files_;
};

}  // namespace sluice::log

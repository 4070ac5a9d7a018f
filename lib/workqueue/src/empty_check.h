// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides whether a queue is empty in the sense of DispatcherOptions::stops_when_empty. Only the
// store can tell, since the shortlist is partial and knows nothing of other processes' retries.
//
// A check reads every delayed key, so checks are spaced: they take a small share of the time, and
// without runs a store that bills requests gets few.
//
// Threading: any thread; one check at a time. Failure: errors of the store go to `on_error`, and
// the queue does not count as empty.

#include <cstddef>
#include <functional>
#include <optional>
#include <utility>

#include "context.h"
#include "sluice/env/mutex.h"
#include "sluice/workqueue/queue.h"

namespace sluice::workqueue {

class EmptyCheck {
 public:
  /// As in DispatcherOptions.
  struct Options {
    Duration pass_interval;
    std::function<void(const KeyInfo&)> on_waiting = nullptr;
    std::function<void(const Status&)> on_error = nullptr;
  };

  EmptyCheck(Context* context, Options options)
      : context_(*context), options_(std::move(options)) {}

  /// Exists from before a claim until its run is settled.
  class Activity {
   public:
    explicit Activity(EmptyCheck* check);
    ~Activity();
    Activity(const Activity&) = delete;
    Activity& operator=(const Activity&) = delete;

   private:
    EmptyCheck& check_;
  };

  /// False, without a request, if this process has a run or no check is due.
  [[nodiscard]] bool IsEmpty();

 private:
  [[nodiscard]] StatusOr<std::optional<KeyInfo>> FindUnfinished();
  [[nodiscard]] StatusOr<std::optional<KeyInfo>> FindIn(KeyState state);

  Context& context_;
  const Options options_;
  env::Mutex mutex_;
  std::size_t active_ ABSL_GUARDED_BY(mutex_) = 0;
  bool has_changed_ ABSL_GUARDED_BY(mutex_) = true;  // by a claim, since the last check began
  bool is_checking_ ABSL_GUARDED_BY(mutex_) = false;
  // Elapsed times of the next check: after a claim, and without one.
  Duration earliest_ ABSL_GUARDED_BY(mutex_) = -absl::InfiniteDuration();
  Duration due_ ABSL_GUARDED_BY(mutex_) = -absl::InfiniteDuration();
};

}  // namespace sluice::workqueue

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Collects the results of concurrent calls to several shards.
//
// Threading: results may arrive on any thread; `done` runs on the worker.
// Ownership: the worker outlives the calls.

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "env/executor.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::front::sharding {

template <typename T>
class Gather {
 public:
  using Results = std::vector<StatusOr<T>>;
  using Done = absl::AnyInvocable<void(Results)>;

  /// With `ends_at_success`, the first result without an error is enough, and those that are
  /// missing are CANCELLED. Requires: `count` is positive.
  Gather(std::size_t count, env::Executor* worker, Done done, bool ends_at_success = false)
      : shared_(std::make_shared<Shared>(count, worker, std::move(done), ends_at_success)) {}

  /// The callback of call number `index`.
  [[nodiscard]] std::function<void(StatusOr<T>)> At(std::size_t index) const {
    return [shared = shared_, index](StatusOr<T> result) { shared->Add(index, std::move(result)); };
  }

 private:
  class Shared {
   public:
    Shared(std::size_t count, env::Executor* worker, Done done, bool ends_at_success)
        : worker_(*worker),
          ends_at_success_(ends_at_success),
          done_(std::move(done)),
          results_(count, absl::CancelledError()),
          missing_(count) {}

    void Add(std::size_t index, StatusOr<T> result) {
      const env::MutexLock lock(mutex_);
      if (missing_ == 0) return;
      missing_ = ends_at_success_ && result.ok() ? 0 : missing_ - 1;
      results_[index] = std::move(result);
      if (missing_ > 0) return;
      worker_.Post([done = std::move(done_), results = std::move(results_)]() mutable {
        done(std::move(results));
      });
    }

   private:
    env::Executor& worker_;
    const bool ends_at_success_;
    env::Mutex mutex_;
    Done done_ ABSL_GUARDED_BY(mutex_);
    Results results_ ABSL_GUARDED_BY(mutex_);
    std::size_t missing_ ABSL_GUARDED_BY(mutex_);
  };

  std::shared_ptr<Shared> shared_;
};

}  // namespace sluice::front::sharding

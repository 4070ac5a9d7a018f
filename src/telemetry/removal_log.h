// SPDX-License-Identifier: Apache-2.0
#pragma once

// Accounts for work that leaves the server unfinished (core/removal.h): counts it for the metrics,
// logs it, and remembers recent losses for the console. A loss is a removal that nobody requested.
//
// The first removal of a resource and cause is logged at once, and further ones as one sum per
// minute. The counts in the log therefore add up to the metric.
//
// Threading: any thread; the executor writes the lines, so that callers do not block on the log.
// Ownership: the log, the executor and the clock outlive this.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/removal.h"
#include "env/thread_pool.h"
#include "sluice/env/clock.h"
#include "sluice/env/mutex.h"

namespace sluice::telemetry {

class Logger;

/// Limits the pairs of resource and cause that are logged in a minute, and those that are
/// remembered. Further resources are logged together as "others".
inline constexpr std::size_t kRemovalSubjectsMax = 1000;

class RemovalLog {
 public:
  struct Loss {
    core::Removal removal;
    Time last_time;
  };

  RemovalLog(Logger* log, env::Executor* writer, const env::Clock* clock)
      : log_(*log), writer_(*writer), clock_(*clock) {}
  ~RemovalLog() { Stop(); }
  RemovalLog(const RemovalLog&) = delete;
  RemovalLog& operator=(const RemovalLog&) = delete;

  void Record(const core::Removal& removal);
  /// Logs the remaining sums. Idempotent.
  void Stop() { timer_.Stop(); }

  [[nodiscard]] core::RemovalCounts totals() const;
  /// Returns the losses that last occurred within core::kLossMemory, newest first.
  [[nodiscard]] std::vector<Loss> RecentLosses() const;
  void ForgetLosses();

 private:
  using Subject = std::pair<core::RemovalCause, std::string>;

  void Remember(const core::Removal& removal) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Write(core::Removal removal);
  void Flush();

  Logger& log_;
  env::Executor& writer_;
  const env::Clock& clock_;
  mutable env::Mutex mutex_;
  core::RemovalCounts totals_ ABSL_GUARDED_BY(mutex_) = {};
  absl::flat_hash_map<Subject, std::uint64_t> unlogged_ ABSL_GUARDED_BY(mutex_);
  std::map<Subject, Loss> losses_ ABSL_GUARDED_BY(mutex_);
  env::ThreadPool timer_{
      env::ThreadPool::Options{.name = "timer", .leftovers = env::ThreadPool::Leftovers::kRun}};
};

}  // namespace sluice::telemetry

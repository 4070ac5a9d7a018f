// SPDX-License-Identifier: Apache-2.0
#pragma once

// Rate-limits recurring warnings. The first warning about a subject, such as a queue, is
// logged at once. Further ones are counted for a minute and logged as a number. So every subject
// appears in the log soon, and a target that is down for a night does not fill the disk.
//
// Threading: any thread; the executor writes the lines, so that callers do not block on the log.
// Ownership: log and writer outlive this; Stop and the destructor log the remaining counts.
// Failure: beyond kWarningSubjectsMax subjects a minute, all others are counted together.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "env/executor.h"
#include "env/thread_pool.h"
#include "sluice/env/mutex.h"
#include "sluice/time.h"

namespace sluice::telemetry {

class Logger;

inline constexpr Duration kWarningInterval = absl::Minutes(1);
inline constexpr std::size_t kWarningSubjectsMax = 100;

class WarningLimiter {
 public:
  /// `event` is for the lines with the number of suppressed warnings, `subject_key` for the field
  /// with the subject.
  WarningLimiter(std::string_view event, std::string_view subject_key, Logger* log,
                 env::Executor* writer)
      : event_(event), subject_key_(subject_key), log_(*log), writer_(*writer) {}
  ~WarningLimiter() { Stop(); }
  WarningLimiter(const WarningLimiter&) = delete;
  WarningLimiter& operator=(const WarningLimiter&) = delete;

  /// Runs `write` on the executor, or counts the warning.
  void Warn(const std::string& subject, std::function<void(Logger&)> write);

  /// Logs the counts of the interval and resets them.
  void Flush();

  /// Logs the remaining counts. Idempotent.
  void Stop() { timer_.Stop(); }

 private:
  const std::string_view event_;
  const std::string_view subject_key_;
  Logger& log_;
  env::Executor& writer_;
  env::Mutex mutex_;
  std::map<std::string, std::uint64_t, std::less<>> suppressed_
      ABSL_GUARDED_BY(mutex_);  // by subject
  env::ThreadPool timer_{
      env::ThreadPool::Options{.name = "timer", .leftovers = env::ThreadPool::Leftovers::kRun}};
};

}  // namespace sluice::telemetry

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Records the results of the creates of a run: how many tasks were created, and the last error. The
// sink library keeps the messages of the service out of its errors, since they may contain parts of
// a record; the user of the command line must see them.
//
// Threading: any thread.

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "env/warnings.h"
#include "sluice/env/mutex.h"
#include "sluice/sink/metrics.h"
#include "sluice/sink/staged/staged_committer.h"
#include "sluice/sink/task_creator.h"

namespace sluice::sink_runner {

/// The counter of tasks that the service created for this run.
inline constexpr std::string_view kTasksCreated = "tasksCreated";
/// Gauges of a run, in addition to those of the library: records whose tasks are being created,
/// records that are held, and whether the source cannot be read.
inline constexpr std::string_view kRecordsCreating = "recordsCreating";
inline constexpr std::string_view kRecordsHeld = "recordsHeld";
inline constexpr std::string_view kSourceDown = "sourceDown";

/// Shared by the clients of a run.
class CreateResults {
 public:
  /// `warn` is told of the failures that are retried, at most once a minute for each kind.
  explicit CreateResults(sink::Counter* created, env::Warnings::Receiver warn = nullptr)
      : created_(created), warnings_(std::move(warn)) {}

  void OnCreateStarted() { started_.fetch_add(1, std::memory_order_relaxed); }
  void Add(const std::string& task, const sink::CreateOutcome& outcome);
  /// Whether exactly `creates` were started, and the service refused each for its content.
  [[nodiscard]] bool AreAllRefused(std::size_t creates) const;

  /// The error of the last failed call, with the name of the task if it has one; empty if no call
  /// failed. Permanent errors take precedence over those that are retried.
  [[nodiscard]] std::string last_refusal() const;
  /// Adds the last error of the service to `status` unless that is OK.
  [[nodiscard]] Status Explain(const Status& status) const;

 private:
  sink::Counter* const created_;
  env::Warnings warnings_;
  std::atomic<std::size_t> started_{0};
  mutable env::Mutex mutex_;
  std::size_t refused_ ABSL_GUARDED_BY(mutex_) = 0;
  std::string last_refusal_ ABSL_GUARDED_BY(mutex_);
  bool is_last_final_ ABSL_GUARDED_BY(mutex_) = false;
};

/// Wraps the clients that `make` opens, so that `results` receives the result of each call.
[[nodiscard]] sink::TaskCreatorFactory RecordResults(sink::TaskCreatorFactory make,
                                                     std::shared_ptr<CreateResults> results);
/// The same for retention readers. Returns null if `make` is null.
[[nodiscard]] sink::RetentionReaderFactory RecordResults(sink::RetentionReaderFactory make,
                                                         std::shared_ptr<CreateResults> results);

}  // namespace sluice::sink_runner

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds what a run would refuse without asking a server, for `--dry-run`. These checks call the
// code of the run itself wherever that neither connects nor writes.
//
// Threading: one thread.

#include <memory>
#include <utility>

#include "env/warnings.h"
#include "sink_runner/options/options.h"
#include "sink_runner/run/record_task.h"
#include "sluice/sink/metrics.h"
#include "sluice/sink/sink_writer.h"
#include "sluice/status.h"

namespace sluice::sink_runner {

/// Checks the files that the options name: credentials, dead letters and checkpoints. It ignores a
/// lock that another run holds, so that new options can be tried beside a running sink.
Status CheckFilesOfRun(const RunnerOptions& options);

/// Builds the task of each record as a run does, but sends none.
class TaskRehearsal {
 public:
  static StatusOr<std::unique_ptr<TaskRehearsal>> Make(const RunnerOptions& options,
                                                       const env::Warnings::Receiver& warn);

  /// Errors: the reason for which the record would fail.
  StatusOr<RecordTask> Try(Record record);

  [[nodiscard]] const TaskTemplate& mapper() const { return builder_.mapper(); }

 private:
  TaskRehearsal(sink::QueueDestination queue, TaskBuilder builder)
      : queue_(std::move(queue)), builder_(std::move(builder)) {}

  const sink::QueueDestination queue_;
  TaskBuilder builder_;
  sink::MetricRegistry metrics_;
  const std::shared_ptr<sink::MetricGroup> writer_metrics_ = metrics_.Group("writer");
  std::unique_ptr<sink::SinkWriter> stager_;  // only with exactly-once delivery
};

}  // namespace sluice::sink_runner

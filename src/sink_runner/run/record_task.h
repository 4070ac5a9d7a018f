// SPDX-License-Identifier: Apache-2.0
#pragma once

// The task of a record, on its way from the templates to a writer of lib/sink. The run builds each
// task itself, so that it alone decides what becomes of a record that has none.
//
// Threading: one thread.

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "env/warnings.h"
#include "sink_runner/mapping/advice.h"
#include "sink_runner/mapping/task_template.h"
#include "sink_runner/run/run_state.h"
#include "sink_runner/run/sink_environment.h"
#include "sluice/sink/sink_writer.h"

namespace sluice::sink_runner {

struct RecordTask {
  TaskTemplate::Task task;
  std::optional<std::string> key;  // its digest becomes the name
  /// Set if encoding has made the task too large for a dead-letter topic, which then gets this.
  std::shared_ptr<const Record> record = nullptr;
};

/// Builds the tasks of a run on any source but a table.
class TaskBuilder {
 public:
  /// Errors: those of TaskTemplate::Make.
  static StatusOr<TaskBuilder> Make(const RunnerOptions& options, env::Warnings::Receiver warn);

  /// Returns nothing for a record that fails, and reports that record to `state`.
  [[nodiscard]] std::optional<RecordTask> Build(std::uint64_t number, Record record,
                                                RunState& state);

  /// The same for a dry run. Errors: the reason for which the record fails.
  [[nodiscard]] StatusOr<RecordTask> Try(Record record);

  [[nodiscard]] const TaskTemplate& mapper() const { return mapper_; }

 private:
  TaskBuilder(TaskTemplate mapper, env::Warnings::Receiver warn)
      : mapper_(std::move(mapper)), untyped_json_(std::move(warn)) {}

  [[nodiscard]] StatusOr<RecordTask> TaskOf(const ParsedRecord& parsed);

  TaskTemplate mapper_;
  bool wants_fields_ = mapper_.wants_fields();
  UntypedJsonWarning untyped_json_;
};

/// Opens the writer of exactly-once delivery, which never calls the service. `options` must ask for
/// that guarantee.
StatusOr<std::unique_ptr<sink::SinkWriter>> OpenTaskStager(const RunnerOptions& options,
                                                           const SinkEnvironment& environment,
                                                           sink::MetricGroup* metrics);

}  // namespace sluice::sink_runner

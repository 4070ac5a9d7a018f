// SPDX-License-Identifier: Apache-2.0
#pragma once

// The task of a record, on its way from the templates to a writer of lib/sink. The run builds each
// task itself, so that it alone decides what becomes of a record that has none.
//
// Threading: one thread.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "env/warnings.h"
#include "sink_runner/mapping/advice.h"
#include "sink_runner/mapping/task_template.h"
#include "sink_runner/run/run_state.h"
#include "sink_runner/run/sink_environment.h"
#include "sluice/sink/record_mapper.h"
#include "sluice/sink/sink_writer.h"

namespace sluice::sink_runner {

struct RecordTask {
  TaskTemplate::Task task;
  std::string key;  // its digest becomes the name; empty if the run has no task ids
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

/// Passes tasks that are built already to a writer. The value of each sink::AnyRecord points to a
/// pointer to a RecordTask, which is emptied.
class TaskHandover final : public sink::RecordMapper {
 public:
  /// Gets the address at which the writer keeps a task until its result.
  using OnTask = std::function<void(const google::cloud::tasks::v2::Task*)>;

  TaskHandover(sink::QueueDestination queue, bool has_task_ids, OnTask on_task = nullptr)
      : queue_(std::move(queue)), has_task_ids_(has_task_ids), on_task_(std::move(on_task)) {}

  Status Open(const sink::HandlerContext& /*context*/) override { return {}; }
  StatusOr<const sink::QueueDestination*> Resolve(const sink::AnyRecord& /*record*/) override {
    return &queue_;
  }
  StatusOr<bool> Serialize(const sink::AnyRecord& record,
                           google::cloud::tasks::v2::Task& task) override;
  [[nodiscard]] bool has_task_ids() const override { return has_task_ids_; }
  StatusOr<std::optional<std::string>> TaskKey(const sink::AnyRecord& record) override;
  [[nodiscard]] const sink::QueueDestination* fixed_queue() const override { return &queue_; }

 private:
  const sink::QueueDestination queue_;
  const bool has_task_ids_;
  const OnTask on_task_;
};

/// Opens the writer of exactly-once delivery, which never calls the service. `options` must ask for
/// that guarantee.
StatusOr<std::unique_ptr<sink::SinkWriter>> OpenTaskStager(const RunnerOptions& options,
                                                           const TaskBuilder& builder,
                                                           const SinkEnvironment& environment,
                                                           sink::MetricGroup* metrics);

/// Empties `task`. Errors: those of the task, such as its size.
Status StageTask(RecordTask* task, sink::SinkWriter& stager);

}  // namespace sluice::sink_runner

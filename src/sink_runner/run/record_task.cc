// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/record_task.h"

#include "sink_runner/options/sink_settings.h"
#include "sluice/sink/failed_task_handler.h"
#include "sluice/sink/staged/staged_writer.h"
#include "sluice/sink/target_rules.h"

namespace sluice::sink_runner {
namespace {

// A message can have 10 MB, of which its attributes need less than the rest.
constexpr std::size_t kPublishedTaskBytesMax = 9'500'000;

}  // namespace

StatusOr<TaskBuilder> TaskBuilder::Make(const RunnerOptions& options,
                                        env::Warnings::Receiver warn) {
  MappingOptions mapping = options.mapping;
  // With exactly-once delivery the tasks of a message need the same name on each delivery.
  if (options.sink_options.is_exactly_once() && !options.subscription.empty() &&
      mapping.task_id.empty()) {
    mapping.task_id = options.subscription + " ${@message.id} ${@message.publish_time}";
  }
  // A dry run has sample rows in a file, without the types of their columns.
  const bool has_rows = options.postgres.deletes_rows || !options.postgres.url.empty();
  SLUICE_ASSIGN_OR_RETURN(TaskTemplate mapper, has_rows ? TaskTemplate::MakeForTable(mapping, {})
                                                        : TaskTemplate::Make(mapping));
  return TaskBuilder(std::move(mapper), std::move(warn));
}

std::optional<RecordTask> TaskBuilder::Build(std::uint64_t number, Record record, RunState& state) {
  ParsedRecord parsed;
  const Status syntax = ParseRecord(std::move(record), wants_fields_, &parsed);
  StatusOr<RecordTask> task = syntax.ok() ? TaskOf(parsed) : syntax;
  if (task.ok()) {
    if (task->task.ByteSizeLong() > kPublishedTaskBytesMax)
      task->record = std::make_shared<const Record>(std::move(parsed.record));
    return *std::move(task);
  }
  state.OnFailure(syntax.ok() ? Fault::kMisfit : Fault::kMalformed,
                  {.id = number,
                   .record = std::move(parsed.record),
                   .task = std::nullopt,
                   .cause = sink::Failure(task.status())});
  return std::nullopt;
}

StatusOr<RecordTask> TaskBuilder::Try(Record record) {
  ParsedRecord parsed;
  SLUICE_RETURN_IF_ERROR(ParseRecord(std::move(record), wants_fields_, &parsed));
  return TaskOf(parsed);
}

StatusOr<RecordTask> TaskBuilder::TaskOf(const ParsedRecord& parsed) {
  RecordTask built;
  SLUICE_ASSIGN_OR_RETURN(built.task, mapper_.ToTask(parsed));
  SLUICE_RETURN_IF_ERROR(sink::CheckTaskText(built.task));
  if (mapper_.has_key()) {
    SLUICE_ASSIGN_OR_RETURN(built.key, mapper_.ToKey(parsed));
  }
  untyped_json_.Check(mapper_, built.task);
  return built;
}

StatusOr<std::unique_ptr<sink::SinkWriter>> OpenTaskStager(const RunnerOptions& options,
                                                           const SinkEnvironment& environment,
                                                           sink::MetricGroup* metrics) {
  SLUICE_ASSIGN_OR_RETURN(const sink::SinkSettings settings, ToSinkSettings(options));
  sink::StagedWriterParts parts;
  parts.handler = sink::FailJob();
  parts.options = *settings.staged_options;
  parts.is_google = environment.client.is_google;
  parts.host = environment.HostFor(metrics);
  return sink::OpenStagedWriter(std::move(parts));
}

}  // namespace sluice::sink_runner

// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/record_writer.h"

#include "sink_runner/options/sink_settings.h"
#include "sink_runner/run/create_results.h"
#include "sluice/sink/eager_writer.h"

namespace sluice::sink_runner {

StatusOr<std::unique_ptr<RecordWriter>> RecordWriter::Open(const RunnerOptions& options,
                                                           const SinkEnvironment& environment,
                                                           sink::MetricRegistry* metrics,
                                                           const env::Warnings::Receiver& warn,
                                                           Parts parts) {
  SLUICE_ASSIGN_OR_RETURN(sink::QueueDestination queue,
                          sink::QueueDestination::Parse(options.queue));
  SLUICE_ASSIGN_OR_RETURN(const sink::SinkSettings settings, ToSinkSettings(options));
  std::unique_ptr<RecordWriter> self(new RecordWriter(std::move(queue)));
  self->max_in_flight_ = settings.writer_options.max_in_flight_tasks();
  self->metrics_ = metrics->Group("writer");
  sink::EagerWriterParts writer;
  writer.handler = sink::FailJob();
  writer.make_creator =
      RecordResults(environment.client.make_creator,
                    std::make_shared<CreateResults>(&metrics->GetCounter(kTasksCreated), warn));
  writer.options = settings.writer_options;
  writer.host = environment.HostFor(self->metrics_.get());
  self->mailbox_ = writer.host.mailbox;
  writer.hooks.keeps_order = environment.client.keeps_order;
  writer.hooks.is_refusal = std::move(parts.is_refusal);
  writer.hooks.keeps_retrying = std::move(parts.keeps_retrying);
  writer.hooks.on_result = [report = std::move(parts.on_result)](
                               const RecordId& id, const TaskTemplate::Task* task,
                               const sink::CreateOutcome& outcome) { report(id, *task, outcome); };
  writer.hooks.may_send = std::move(parts.may_send);
  SLUICE_ASSIGN_OR_RETURN(self->writer_, sink::OpenEagerWriter(std::move(writer)));
  return self;
}

Status RecordWriter::Poll() {
  Status status;
  for (auto& [id, task] : unsent_) {
    const bool has_next = &task != &unsent_.back().second;
    status = writer_->WriteTask(queue_, task.task, task.key,
                                {.has_next = has_next, .tag = std::move(id)});
    if (!status.ok()) break;
  }
  unsent_.clear();
  status.Update(writer_->Poll());
  return status;
}

}  // namespace sluice::sink_runner

// SPDX-License-Identifier: Apache-2.0
#include "runner/outbox/row_writer.h"

#include <optional>

#include "runner/create_results.h"
#include "runner/sink_settings.h"
#include "sluice/sink/client.h"
#include "sluice/sink/eager_writer.h"

namespace sluice::runner {

/// Passes tasks that are built already to the writer.
class RowWriter::Handover final : public sink::RecordMapper {
 public:
  Handover(sink::QueueDestination queue, RowWriter* owner)
      : queue_(std::move(queue)), owner_(owner) {}

  Status Open(const sink::HandlerContext& /*context*/) override { return {}; }
  StatusOr<const sink::QueueDestination*> Resolve(const sink::AnyRecord& /*record*/) override {
    return &queue_;
  }
  StatusOr<bool> Serialize(const sink::AnyRecord& record,
                           google::cloud::tasks::v2::Task& task) override {
    task.Swap(&Of(record).second.task);
    owner_->row_keys_[&task] = std::move(Of(record).first);
    return true;
  }
  [[nodiscard]] bool has_task_ids() const override { return true; }
  StatusOr<std::optional<std::string>> TaskKey(const sink::AnyRecord& record) override {
    return std::optional(std::move(Of(record).second.key));
  }
  [[nodiscard]] const sink::QueueDestination* fixed_queue() const override { return &queue_; }

 private:
  static Unsent& Of(const sink::AnyRecord& record) {
    return **static_cast<Unsent* const*>(record.value);
  }

  const sink::QueueDestination queue_;
  RowWriter* const owner_;
};

StatusOr<std::unique_ptr<RowWriter>> RowWriter::Open(const RunnerOptions& options,
                                                     sink::MetricRegistry* metrics,
                                                     const env::Warnings::Receiver& warn,
                                                     IsRefusal is_refusal, OnResult on_result) {
  SLUICE_ASSIGN_OR_RETURN(sink::QueueDestination queue,
                          sink::QueueDestination::Parse(options.queue));
  SLUICE_ASSIGN_OR_RETURN(const sink::SinkSettings settings, ToSinkSettings(options));
  std::unique_ptr<RowWriter> self(new RowWriter);
  self->max_in_flight_ = settings.writer_options.max_in_flight_tasks();
  self->metrics_ = metrics->Group("writer");
  const sink::SinkClient client = sink::MakeClient(settings, warn);
  sink::EagerWriterParts parts;
  parts.hooks.keeps_order = client.keeps_order;
  parts.hooks.keeps_order(queue);  // asks the server now, while no row is locked
  parts.mapper = std::make_unique<Handover>(std::move(queue), self.get());
  parts.handler = sink::FailJob();
  parts.make_creator =
      RecordResults(client.make_creator,
                    std::make_shared<CreateResults>(&metrics->GetCounter(kTasksCreated), warn));
  parts.options = settings.writer_options;
  parts.host = {.mailbox = self->mailbox_, .metrics = self->metrics_.get()};
  parts.hooks.is_refusal = std::move(is_refusal);
  parts.hooks.on_result = [row_keys = &self->row_keys_, report = std::move(on_result)](
                              const RecordMapper::Task* task, const sink::CreateOutcome& outcome) {
    report(row_keys->at(task), *task, outcome);
  };
  SLUICE_ASSIGN_OR_RETURN(self->writer_, sink::OpenEagerWriter(std::move(parts)));
  return self;
}

Status RowWriter::Poll() {
  std::vector<Unsent> tasks = std::exchange(unsent_, {});
  for (Unsent& each : tasks) {
    Unsent* const address = &each;
    sink::AnyRecord record{.value = static_cast<const void*>(&address), .context = {}};
    record.context.has_next = address != &tasks.back();
    SLUICE_RETURN_IF_ERROR(writer_->Write(record));
  }
  return writer_->Poll();
}

}  // namespace sluice::runner

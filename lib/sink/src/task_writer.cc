// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/task_writer.h"

#include <chrono>
#include <cstdio>
#include <optional>
#include <string>

#include "base/counted.h"
#include "base/printable.h"
#include "sluice/env/system.h"
#include "sluice/sink/eager_writer.h"
#include "sluice/sink/serializer.h"

namespace sluice::sink {
namespace {

/// How late a wait may send a retry. A response ends the wait at once.
constexpr std::chrono::milliseconds kPollInterval{10};
constexpr std::chrono::seconds kDestructorWaitMax{30};

/// Makes an exception from the functions for a record's URL, headers or id fail that record.
class CatchingMapper final : public RecordMapper {
 public:
  explicit CatchingMapper(std::unique_ptr<RecordMapper> mapper) : mapper_(std::move(mapper)) {}

  Status Open(const HandlerContext& context) override { return mapper_->Open(context); }
  StatusOr<const QueueDestination*> Resolve(const AnyRecord& record) override {
    return mapper_->Resolve(record);
  }
  StatusOr<bool> Serialize(const AnyRecord& record, cloudtasks::Task& task) override {
    StatusOr<bool> is_kept = false;
    SLUICE_RETURN_IF_ERROR(CatchRecordError([&] { is_kept = mapper_->Serialize(record, task); }));
    return is_kept;
  }
  StatusOr<std::optional<std::string>> TaskKey(const AnyRecord& record) override {
    StatusOr<std::optional<std::string>> key;
    SLUICE_RETURN_IF_ERROR(CatchRecordError([&] { key = mapper_->TaskKey(record); }));
    return key;
  }
  bool has_task_ids() const override { return mapper_->has_task_ids(); }
  const QueueDestination* fixed_queue() const override { return mapper_->fixed_queue(); }

 private:
  std::unique_ptr<RecordMapper> mapper_;
};

}  // namespace

StatusOr<std::unique_ptr<HostedWriter>> HostedWriter::Open(const SinkSettings& settings,
                                                           std::unique_ptr<RecordMapper> mapper,
                                                           const SinkClient& client) {
  if (settings.guarantee == DeliveryGuarantee::kExactlyOnce) {
    return FailedPrecondition(
        "Open delivers at least once. For exactly-once delivery, your program must save "
        "checkpoints and use OpenWriter and OpenCommitter, as "
        "docs/examples/cpp/send_orders_once.cc shows");
  }
  std::unique_ptr<HostedWriter> hosted(new HostedWriter());
  EagerWriterParts parts;
  parts.mapper = std::make_unique<CatchingMapper>(std::move(mapper));
  parts.handler = settings.make_handler();
  parts.make_creator = client.make_creator;
  parts.options = settings.writer_options;
  parts.host = {.mailbox = hosted->mailbox_, .metrics = &hosted->metrics_};
  parts.hooks.keeps_order = client.keeps_order;
  SLUICE_ASSIGN_OR_RETURN(hosted->writer_, OpenEagerWriter(std::move(parts)));
  return hosted;
}

HostedWriter::~HostedWriter() {
  if (is_closed_ || writer_ == nullptr) return;
  Status flushed;
  // The failed-task handler may throw.
  flushed.Update(CatchRecordError([&] { flushed = FlushInLimitedTime(); }));
  if (flushed.ok()) return;
  std::fprintf(stderr,
               "warning: a TaskWriter was destroyed without Close, and tasks may be lost: %s\n",
               Printable(Message(flushed)).c_str());
}

Status HostedWriter::FlushInLimitedTime() {
  const auto unconfirmed = [this] {
    return metrics_.Sample("inFlightTasks").value_or(0) +
           metrics_.Sample("parkedTasks").value_or(0);
  };
  const env::MonotonicTime end = env::SteadyClock().Now() + kDestructorWaitMax;
  SLUICE_RETURN_IF_ERROR(
      PollUntil([&] { return unconfirmed() == 0 || env::SteadyClock().Now() >= end; }));
  if (unconfirmed() == 0) return writer_->Flush(/*end_of_input=*/true);
  return DeadlineExceeded("no confirmation of {} after {} seconds", Counted(unconfirmed(), "task"),
                          kDestructorWaitMax.count());
}

Status HostedWriter::Remember(Status status) {
  if (!status.ok() && !is_closed_) first_error_.Update(status);
  return status;
}

Status HostedWriter::PollUntil(const std::function<bool()>& is_done) {
  while (true) {
    SLUICE_RETURN_IF_ERROR(writer_->Poll());
    if (is_done()) return {};
    mailbox_->RunOneUntil(env::SteadyClock().Now() + kPollInterval);
  }
}

Status HostedWriter::Write(const AnyRecord& record) {
  Status status = writer_->Poll();
  if (status.ok()) status = writer_->Write(record);
  // A task that waits for its key would not be sent before the program's next call.
  if (status.ok() && writer_->waiting_for_key() > 0) {
    status = PollUntil([this] { return writer_->waiting_for_key() == 0; });
  }
  return Remember(std::move(status));
}

Status HostedWriter::Flush() { return Remember(writer_->Flush(/*end_of_input=*/false)); }

Status HostedWriter::Close() {
  if (!std::exchange(is_closed_, true)) {
    first_error_.Update(writer_->Flush(/*end_of_input=*/true));
    first_error_.Update(writer_->Close());
  }
  return first_error_;
}

}  // namespace sluice::sink

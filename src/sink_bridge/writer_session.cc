// SPDX-License-Identifier: Apache-2.0
#include "sink_bridge/writer_session.h"

#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "sink_bridge/encoded_records.h"
#include "sluice/sink/eager_writer.h"
#include "sluice/sink/staged/staged_writer.h"

namespace sluice::sink_bridge {
namespace {

// How late a retry may be while no records arrive.
constexpr std::chrono::milliseconds kRetryGranularity{10};

/// Passes failed tasks to the host, which decides what becomes of them.
class ReportToHost final : public sink::FailedTaskHandler {
 public:
  explicit ReportToHost(FrameOutput* output) : output_(output) {}
  [[nodiscard]] Status Handle(const sink::FailedTask& failed) override {
    output_->FailedTask(failed);
    return {};
  }

 private:
  FrameOutput* const output_;
};

}  // namespace

StatusOr<std::unique_ptr<Session>> WriterSession::Open(SinkOptions options,
                                                       std::shared_ptr<sink::Mailbox> mailbox,
                                                       FrameOutput* output) {
  std::unique_ptr<WriterSession> session(new WriterSession(std::move(mailbox), output));
  Services& services = session->services();
  auto mapper = std::make_unique<EncodedRecordMapper>(options.queue);
  if (options.is_exactly_once()) {
    const bool is_google = sink::UsesGoogle(options.settings);
    SLUICE_ASSIGN_OR_RETURN(session->writer_,
                            sink::OpenStagedWriter({.mapper = std::move(mapper),
                                                    .handler = sink::FailJob(),
                                                    .options = options.staged_options(),
                                                    .host = services.host,
                                                    .is_google = is_google}));
    return session;
  }
  const sink::SinkClient client = services.MakeClient(options);
  SLUICE_ASSIGN_OR_RETURN(session->writer_,
                          sink::OpenEagerWriter({.mapper = std::move(mapper),
                                                 .handler = std::make_unique<ReportToHost>(output),
                                                 .make_creator = client.make_creator,
                                                 .options = options.settings.writer_options,
                                                 .host = services.host,
                                                 .hooks = {.keeps_order = client.keeps_order}}));
  return session;
}

Status WriterSession::Handle(const Frame& frame) {
  switch (frame.kind) {
    case Kind::kWrite:
      SLUICE_RETURN_IF_ERROR(Write(frame));
      services().report.SendIfDue();
      output().Written();
      return {};
    case Kind::kFlush:
      SLUICE_RETURN_IF_ERROR(writer_->Flush(/*end_of_input=*/false));
      ReportMetrics();
      output().Flushed();
      return {};
    case Kind::kTake:
      return Take();
    default:
      return InvalidArgument("a writer does not support request {}", static_cast<int>(frame.kind));
  }
}

Status WriterSession::Write(const Frame& frame) {
  EncodedRecords records(frame.payload);
  for (EncodedRecord record;;) {
    SLUICE_ASSIGN_OR_RETURN(const bool is_record, records.Next(&record));
    if (!is_record) return {};
    SLUICE_RETURN_IF_ERROR(
        writer_->Write({.value = &record, .context = {.has_next = records.has_next()}}));
  }
}

Status WriterSession::Take() {
  SLUICE_ASSIGN_OR_RETURN(const std::vector<sink::Envelope> envelopes, writer_->PrepareCommit());
  ReportMetrics();  // the staged gauges are now zero, and the host may stay idle
  return output().Staged(envelopes);
}

Status WriterSession::Wait() {
  const bool has_retries = services().metrics.Sample("parkedTasks").value_or(0) > 0;
  std::optional<env::MonotonicTime> until;
  if (has_retries) until = services().steady_clock.Now() + kRetryGranularity;
  services().mailbox->RunOneUntil(until);
  return writer_->Poll();
}

}  // namespace sluice::sink_bridge

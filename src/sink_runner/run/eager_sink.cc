// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/eager_sink.h"

#include <atomic>
#include <functional>
#include <map>
#include <utility>

#include "sink_runner/run/create_results.h"
#include "sink_runner/run/failed_records.h"
#include "sink_runner/run/record_writer.h"

namespace sluice::sink_runner {
namespace {

class EagerSink final : public SinkPort {
 public:
  EagerSink(RunState* run_state, TaskBuilder builder)
      : SinkPort(run_state), builder_(std::move(builder)) {}

  Status Open(const RunnerOptions& options, const SinkEnvironment& environment,
              sink::MetricRegistry* metrics, const env::Warnings::Receiver& warn) {
    metrics->SetGauge(kRecordsCreating, [gauges = gauges_] { return gauges->busy.load(); });
    metrics->SetGauge(kRecordsHeld, [gauges = gauges_] { return gauges->held.load(); });
    const auto keeps_retrying = [this] { return state().outlasts_outage(); };
    // A bad record never holds up the tasks of its Sluice-Key, which may be those of all records.
    const auto is_refusal = [this](const sink::Failure& failure) {
      return Classify(failure, builder_.mapper()) != Fault::kOfRun;
    };
    SLUICE_ASSIGN_OR_RETURN(
        writer_, RecordWriter::Open(options, environment, metrics, warn,
                                    {.is_refusal = is_refusal,
                                     .keeps_retrying = keeps_retrying,
                                     .on_result = std::bind_front(&EagerSink::OnResult, this),
                                     .may_send = std::bind_front(&EagerSink::MaySend, this)}));
    if (PolicyOf(options) == FailurePolicy::kFail) return {};
    SLUICE_ASSIGN_OR_RETURN(failed_, FailedRecords::Open(options, environment, metrics, warn,
                                                         {.mailbox = writer_->mailbox(),
                                                          .keeps_retrying = keeps_retrying}));
    return {};
  }

  void Write(std::uint64_t number, Record record) override {
    std::optional<RecordTask> task = builder_.Build(number, std::move(record), state());
    if (!task) return;
    if (task->record != nullptr) large_records_.emplace(number, std::move(task->record));
    writer_->Add(number, *std::move(task));
  }

  void Poll() override {
    if (const Status polled = writer_->Poll(); !polled.ok())
      state().End(Ending::kFailedRun, polled);
    if (failed_ != nullptr) PollFailed();
    gauges_->busy.store(state().busy(), std::memory_order_relaxed);
    gauges_->held.store(state().held(), std::memory_order_relaxed);
  }

  void WaitUntil(env::MonotonicTime time) override { writer_->WaitUntil(time); }
  [[nodiscard]] bool has_unsent() const override { return writer_->has_unsent(); }
  [[nodiscard]] bool has_full_line() const override { return writer_->has_full_line(); }
  Status Close() override { return writer_->Close(); }

 private:
  struct Gauges {
    std::atomic<std::int64_t> busy{0};
    std::atomic<std::int64_t> held{0};
  };

  void OnResult(const RecordId& id, const TaskTemplate::Task& task,
                const sink::CreateOutcome& outcome) {
    const auto large = large_records_.extract(std::get<std::uint64_t>(id));
    if (!outcome) return state().OnTask(std::get<std::uint64_t>(id));
    state().OnFailure(
        Classify(*outcome, builder_.mapper()),
        {.id = id, .record = large ? *large.mapped() : Record(), .task = task, .cause = *outcome});
  }

  StatusOr<bool> MaySend(const RecordId& id) {
    if (!state().ComesAgain(std::get<std::uint64_t>(id))) return true;
    // As a refusal, so that the other tasks of its Sluice-Key proceed.
    return InvalidArgument("the record will be read again");
  }

  void PollFailed() {
    for (FailedRecord& failed : state().TakeDiscarding()) failed_->Add(std::move(failed));
    const FailedRecords::Result result = failed_->Poll();
    for (const FailedRecord& failed : result.records) {
      const std::uint64_t number = std::get<std::uint64_t>(failed.id);
      result.status.ok() ? state().OnDone(number) : state().OnNotStored(number, result.status);
    }
  }

  TaskBuilder builder_;
  std::map<std::uint64_t, std::shared_ptr<const Record>> large_records_;  // of open creates
  const std::shared_ptr<Gauges> gauges_ = std::make_shared<Gauges>();
  std::unique_ptr<RecordWriter> writer_;
  std::unique_ptr<FailedRecords> failed_;  // null with the policy `fail`
};

}  // namespace

StatusOr<std::unique_ptr<SinkPort>> OpenEagerSink(const RunnerOptions& options, RunState* state,
                                                  TaskBuilder builder,
                                                  const SinkEnvironment& environment,
                                                  sink::MetricRegistry* metrics,
                                                  const env::Warnings::Receiver& warn) {
  auto sink = std::make_unique<EagerSink>(state, std::move(builder));
  SLUICE_RETURN_IF_ERROR(sink->Open(options, environment, metrics, warn));
  return std::unique_ptr<SinkPort>(std::move(sink));
}

}  // namespace sluice::sink_runner

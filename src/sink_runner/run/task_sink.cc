// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/task_sink.h"

#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>
#include <vector>

#include "sink_runner/options/sink_settings.h"
#include "sink_runner/run/create_results.h"
#include "sink_runner/run/eager_sink.h"
#include "sink_runner/run/record_task.h"
#include "sink_runner/sources/make_source.h"
#include "sluice/sink/staged/committable_collector.h"
#include "sluice/sink/staged/envelope_codec.h"
#include "sluice/sink/staged/staged_committer.h"

namespace sluice::sink_runner {
namespace {

// A batch may have a single key, which takes a round trip for each 100 tasks, or for each task in
// strict mode. It must still be committed before it expires, and a stop waits for it.
constexpr std::int64_t kOrderedBatchTasksMax = 1000;
// The size of a task name without the queue: "/tasks/", the digest, and the encoding of the field.
constexpr std::int64_t kNameBytes = 7 + 64 + 4;

class StagedTasks : public Batch {
 public:
  explicit StagedTasks(std::vector<sink::Envelope> envelopes) : envelopes_(std::move(envelopes)) {}

  [[nodiscard]] Status Encode(std::string* out) const override {
    return sink::EncodeBatch(envelopes_, out);
  }
  [[nodiscard]] const std::vector<sink::Envelope>& envelopes() const { return envelopes_; }

 private:
  const std::vector<sink::Envelope> envelopes_;
};

class StagedSink final : public SinkPort {
 public:
  StagedSink(const RunnerOptions& options, RunState* run_state, TaskBuilder builder,
             sink::MetricRegistry* metrics)
      : SinkPort(run_state),
        has_startup_guard_(options.has_startup_guard),
        builder_(std::move(builder)),
        writer_metrics_(metrics->Group("staging")),
        committer_metrics_(metrics->Group("committer")),
        results_(std::make_shared<CreateResults>(&metrics->GetCounter(kTasksCreated))) {
    metrics->SetGauge(kRecordsCreating, [committing = committing_] { return committing->load(); });
  }

  Status Open(const RunnerOptions& options, const SinkEnvironment& environment) {
    SLUICE_ASSIGN_OR_RETURN(const sink::QueueDestination queue,
                            sink::QueueDestination::Parse(options.queue));
    queue_ = queue;
    SLUICE_ASSIGN_OR_RETURN(const sink::SinkSettings settings, ToSinkSettings(options));
    const sink::StagedOptions& staged = *settings.staged_options;
    fill_.tasks_max = staged.max_staged_tasks();
    fill_.bytes_max = staged.max_staged_bytes();
    overhead_bytes_ = std::ssize(queue.path()) + kNameBytes + sink::kEnvelopeOverheadBytes;
    const sink::SinkClient& client = environment.client;
    auto committer = sink::OpenStagedCommitter({.queue = queue,
                                                .writer = settings.writer_options,
                                                .staged = staged,
                                                .keeps_order = client.keeps_order},
                                               RecordResults(client.make_reader, results_),
                                               RecordResults(client.make_creator, results_),
                                               environment.HostFor(committer_metrics_.get()));
    if (!committer.ok()) return results_->Explain(committer.status());
    committer_ = *std::move(committer);
    if (client.keeps_order(queue))
      fill_.tasks_max = std::min(fill_.tasks_max, kOrderedBatchTasksMax);
    SLUICE_ASSIGN_OR_RETURN(writer_, OpenTaskStager(options, environment, writer_metrics_.get()));
    return {};
  }

  void Write(std::uint64_t number, Record record) override {
    std::optional<RecordTask> task = builder_.Build(number, std::move(record), state());
    if (!task) return;
    const auto bytes = static_cast<std::int64_t>(task->task.ByteSizeLong());
    const Status staged = writer_->WriteTask(*queue_, task->task, task->key, {});
    if (!staged.ok()) {
      return state().OnFailure(
          Fault::kMisfit,
          {.id = number, .record = {}, .task = std::nullopt, .cause = sink::Failure(staged)});
    }
    ++fill_.tasks;
    fill_.bytes += bytes + overhead_bytes_;
    state().OnDone(number);
  }

  [[nodiscard]] BatchFill fill() const override { return fill_; }

  StatusOr<std::unique_ptr<Batch>> TakeBatch() override {
    SLUICE_RETURN_IF_ERROR(writer_->Flush(state().phase() == Phase::kFinishing));
    SLUICE_ASSIGN_OR_RETURN(std::vector<sink::Envelope> envelopes, writer_->PrepareCommit());
    fill_.tasks = 0;
    fill_.bytes = 0;
    if (envelopes.empty()) return std::unique_ptr<Batch>();
    return std::make_unique<StagedTasks>(std::move(envelopes));
  }

  StatusOr<std::unique_ptr<Batch>> Decode(std::string_view bytes) override {
    SLUICE_ASSIGN_OR_RETURN(std::vector<sink::Envelope> envelopes, sink::DecodeBatch(bytes));
    return std::make_unique<StagedTasks>(std::move(envelopes));
  }

  Status Commit(const Batch& batch) override {
    const auto& envelopes = static_cast<const StagedTasks&>(batch).envelopes();
    *committing_ = std::ssize(envelopes);
    const Status committed = sink::CommitBatch(envelopes, *committer_);
    *committing_ = 0;
    has_refused_batch_ = has_startup_guard_ && results_->AreAllRefused(envelopes.size());
    return results_->Explain(committed);
  }

  [[nodiscard]] bool has_refused_batch() const override { return has_refused_batch_; }

  Status Close() override {
    Status status = writer_->Close();
    status.Update(committer_->Close());
    return status;
  }

 private:
  const bool has_startup_guard_;
  TaskBuilder builder_;
  const std::shared_ptr<sink::MetricGroup> writer_metrics_;
  const std::shared_ptr<sink::MetricGroup> committer_metrics_;
  const std::shared_ptr<CreateResults> results_;
  const std::shared_ptr<std::atomic<std::int64_t>> committing_ =
      std::make_shared<std::atomic<std::int64_t>>(0);
  std::int64_t overhead_bytes_ = 0;  // the most that a task takes in a batch besides its own size
  bool has_refused_batch_ = false;   // set by Commit, read after it
  BatchFill fill_;
  std::optional<sink::QueueDestination> queue_;  // set by Open
  std::unique_ptr<sink::SinkCommitter> committer_;
  std::unique_ptr<sink::SinkWriter> writer_;
};

}  // namespace

StatusOr<RunRules> RulesOf(const RunnerOptions& options) {
  // A record is done once it is staged, so it is never open or held.
  if (options.sink_options.is_exactly_once()) return RunRules();
  SLUICE_ASSIGN_OR_RETURN(const sink::SinkSettings settings, ToSinkSettings(options));
  return RunRules{.policy = PolicyOf(options),
                  .has_guard = options.has_startup_guard,
                  .may_wait = !options.is_retry_limit_given,
                  .starts_over = StartsOver(options),
                  .has_task_ids = !options.mapping.task_id.empty(),
                  .open_max = settings.writer_options.max_in_flight_tasks()};
}

StatusOr<std::unique_ptr<SinkPort>> MakeTaskSink(const RunnerOptions& options, RunState* state,
                                                 const SinkEnvironment& environment,
                                                 sink::MetricRegistry* metrics,
                                                 const env::Warnings::Receiver& warn) {
  SLUICE_ASSIGN_OR_RETURN(TaskBuilder builder, TaskBuilder::Make(options, warn));
  if (!options.sink_options.is_exactly_once())
    return OpenEagerSink(options, state, std::move(builder), environment, metrics, warn);
  auto sink = std::make_unique<StagedSink>(options, state, std::move(builder), metrics);
  SLUICE_RETURN_IF_ERROR(sink->Open(options, environment));
  return std::unique_ptr<SinkPort>(std::move(sink));
}

}  // namespace sluice::sink_runner

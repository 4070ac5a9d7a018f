// SPDX-License-Identifier: Apache-2.0
#include "runner/task_sink.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <unordered_map>
#include <utility>
#include <vector>

#include "env/posix/file_system.h"
#include "runner/advice.h"
#include "runner/create_results.h"
#include "runner/failure_policies.h"
#include "runner/make_handler.h"
#include "runner/record_mapper.h"
#include "runner/sink_settings.h"
#include "runner/text_input.h"
#include "sink/src/sink_option_table.h"
#include "sluice/env/system.h"
#include "sluice/sink/client.h"
#include "sluice/sink/eager_writer.h"
#include "sluice/sink/failed_task_handler.h"
#include "sluice/sink/options.h"
#include "sluice/sink/queue_destination.h"
#include "sluice/sink/record_mapper.h"
#include "sluice/sink/staged/committable_collector.h"
#include "sluice/sink/staged/envelope_codec.h"
#include "sluice/sink/staged/staged_committer.h"
#include "sluice/sink/staged/staged_writer.h"

namespace sluice::runner {
namespace {

using Task = google::cloud::tasks::v2::Task;

/// The record that is being written, and its failure.
struct Item {
  ParsedRecord parsed;
  Status failure;  // of parsing or mapping it
};

MappingOptions MappingOf(const RunnerOptions& options) {
  MappingOptions mapping = options.mapping;
  // With exactly-once delivery the tasks of a message need the same name on each delivery.
  if (options.sink_options.is_exactly_once() && !options.subscription.empty() &&
      mapping.task_id.empty()) {
    mapping.task_id = options.subscription + " ${@message.id} ${@message.publish_time}";
  }
  return mapping;
}

/// What was read from a pipe cannot be read again, so an outage must not end such a run.
bool OutlastsOutages(const RunnerOptions& options) {
  return options.subscription.empty() && options.kafka.topic.empty() &&
         !std::ranges::all_of(options.from, IsRegularFile) && !options.is_retry_limit_given &&
         !options.sink_options.is_exactly_once();
}

// A batch may have a single key, which takes a round trip for each task. It must still be committed
// before it expires, and a stop waits for it.
constexpr std::int64_t kOrderedBatchTasksMax = 1000;
// While the source is idle, a poll spends this long on tasks that wait for their key.
constexpr std::chrono::milliseconds kKeyWaitMax{20};
// The size of a task name without the queue: "/tasks/", the digest, and the encoding of the field.
constexpr std::int64_t kNameBytes = 7 + 64 + 4;
// The startup guard keeps records of about this size in memory.
constexpr std::size_t kPostponedBytesMax = std::size_t{32} << 20;

class Mapping : public sink::RecordMapper {
 public:
  Mapping(sink::QueueDestination queue, runner::RecordMapper mapper, Warn warn)
      : queue_(std::move(queue)), mapper_(std::move(mapper)), untyped_json_(std::move(warn)) {}

  Status Open(const sink::HandlerContext& /*context*/) override { return {}; }

  StatusOr<const sink::QueueDestination*> Resolve(const sink::AnyRecord& /*record*/) override {
    return &queue_;
  }

  StatusOr<bool> Serialize(const sink::AnyRecord& record, Task& task) override {
    Item& item = Of(record);
    if (item.failure.ok()) {
      StatusOr<Task> mapped = mapper_.ToTask(item.parsed);
      item.failure = mapped.status();
      if (mapped.ok()) task = *std::move(mapped);
    }
    if (!item.failure.ok()) return item.failure;
    untyped_json_.Check(mapper_, task);
    if (on_task) on_task(&task, item.parsed.record);
    last_task_bytes_ = static_cast<std::int64_t>(task.ByteSizeLong() + queue_.path().size()) +
                       kNameBytes + sink::kEnvelopeOverheadBytes;
    return true;
  }

  [[nodiscard]] bool has_task_ids() const override { return mapper_.has_key(); }

  StatusOr<std::optional<std::string>> TaskKey(const sink::AnyRecord& record) override {
    Item& item = Of(record);
    StatusOr<std::string> key = mapper_.ToKey(item.parsed);
    item.failure = key.status();
    if (!key.ok()) return key.status();
    return std::optional<std::string>(*std::move(key));
  }

  [[nodiscard]] const sink::QueueDestination* fixed_queue() const override { return &queue_; }

  [[nodiscard]] const runner::RecordMapper& mapper() const { return mapper_; }
  [[nodiscard]] bool wants_fields() const { return mapper_.wants_fields(); }

  /// Called for each task. The writer keeps the task at this address until it is settled.
  std::function<void(const Task*, const Record&)> on_task;

  /// An upper bound of the size of the last task in a batch.
  [[nodiscard]] std::int64_t last_task_bytes() const { return last_task_bytes_; }

 private:
  // The value is the address of a pointer to the Item in TaskSink::Write, which is not const.
  static Item& Of(const sink::AnyRecord& record) {
    return **static_cast<Item* const*>(record.value);
  }

  sink::QueueDestination queue_;
  runner::RecordMapper mapper_;
  UntypedJsonWarning untyped_json_;
  std::int64_t last_task_bytes_ = 0;
};

/// The host services of one writer or committer.
sink::HostServices HostWith(sink::MetricGroup* metrics) {
  return {.mailbox = std::make_shared<sink::ThreadMailbox>(), .metrics = metrics};
}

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

class TaskSink : public SinkPort {
 public:
  TaskSink(sink::MetricRegistry* metrics, const RunnerOptions& options, Warn warn,
           std::function<bool()> is_stopped)
      : has_startup_guard_(options.has_startup_guard),
        is_stopped_(std::move(is_stopped)),
        warn_(std::move(warn)),
        writer_metrics_(metrics->Group("writer")),
        committer_metrics_(metrics->Group("committer")),
        results_(std::make_shared<CreateResults>(&metrics->GetCounter(kTasksCreated),
                                                 OutlastsOutages(options) ? warn_ : nullptr)) {
    metrics->SetGauge(kRecordsCreating, [gauges = gauges_] { return gauges->committing.load(); });
    metrics->SetGauge(kRecordsHeld, [gauges = gauges_] { return gauges->postponed.load(); });
  }

  Status Write(Record record) override {
    if (!guard_mapper_) return WriteNow(std::move(record));
    GuardMapping(record);
    // A dead letter cannot be taken back, so it waits until the templates have proved to be right.
    postponed_bytes_ += sizeof record + record.text.size();
    postponed_.push_back(std::move(record));
    const bool postpones = !unmapped_.ok() && !drops_ && postponed_bytes_ < kPostponedBytesMax;
    gauges_->postponed = postpones ? std::ssize(postponed_) : 0;
    if (postpones) return {};
    for (Record& each : std::exchange(postponed_, {})) {
      SLUICE_RETURN_IF_ERROR(WriteNow(std::move(each)));
    }
    return {};
  }

  Status WriteNow(Record record) {
    Item item;
    item.failure = ParseRecord(std::move(record), wants_fields_, &item.parsed);
    Item* const address = &item;
    current_ = &item;
    const Status status = writer_->Write({.value = &address, .context = {}});
    current_ = nullptr;
    if (!status.ok() && writer_->held() > 0) return ExplainHeld(status);
    if (!status.ok()) {
      // If failed records do not end the run, the handler itself has failed, which may affect more
      // than this record.
      has_refused_record_ = mapping_ != nullptr || (fails_job_ && !item.failure.ok());
      // The message of the library does not name the violated rule; that of the mapping does.
      const bool is_named = !item.failure.ok() && fails_job_;
      const Status& why = is_named ? item.failure : status;
      // The at-least-once writer may return the error of an earlier record.
      return Status(why.code(), fmt::format("{}{}: {}", has_refused_record_ ? "" : "at or before ",
                                            item.parsed.record.place, Message(why)));
    }
    if (fill_.tasks_max > 0) {
      ++fill_.tasks;
      fill_.bytes += mapping_->last_task_bytes();
    }
    has_written_ = true;
    // A key would otherwise advance by only one task for each poll of the host.
    return writer_->waiting_for_key() > 0 ? ExplainHeld(writer_->Poll()) : Status();
  }

  [[nodiscard]] bool has_task() const override { return results_->has_task(); }
  [[nodiscard]] bool has_refused_record() const override { return has_refused_record_; }
  [[nodiscard]] const Status& refusal() const override {
    return refusals_ == nullptr ? ok_ : refusals_->first();
  }
  std::vector<SourcePosition> TakeRefused() override {
    return refusals_ == nullptr ? std::vector<SourcePosition>() : refusals_->Take();
  }

  Status Poll() override {
    SLUICE_RETURN_IF_ERROR(ExplainHeld(writer_->Poll()));
    if (!std::exchange(has_written_, false)) SLUICE_RETURN_IF_ERROR(ExplainHeld(AdvanceKeys()));
    if (writer_->held() > 0 && !std::exchange(has_reported_held_, true)) {
      warn_(fmt::format("holding refused records until a task is created: {}",
                        results_->last_refusal()));
    }
    return {};
  }

  StatusOr<bool> DrainAndCheckHeld() override {
    SLUICE_RETURN_IF_ERROR(ExplainHeld(writer_->Drain()));
    return writer_->held() > 0 || !unmapped_.ok();
  }

  Status Flush(bool is_end_of_input) override {
    SLUICE_RETURN_IF_ERROR(ExplainHeld(writer_->Flush(is_end_of_input)));
    if (unmapped_.ok()) return {};
    return FailedPrecondition(
        "{}: {}; {} not acknowledged or checkpointed. If the options are right, --{} false {}",
        drops_ ? NoTaskCreated(unmapped_records_, "was dropped", "were dropped")
               : NoTaskCreated(unmapped_records_, "failed", "failed"),
        Message(unmapped_), unmapped_records_ == 1 ? "it was" : "they were",
        sink::KeyOf(&sink::WriterOptions::Builder::set_startup_guard),
        drops_ ? "discards such records" : "makes such records dead letters");
  }

  StatusOr<std::unique_ptr<Batch>> TakeBatch() override {
    SLUICE_ASSIGN_OR_RETURN(std::vector<sink::Envelope> envelopes, writer_->PrepareCommit());
    fill_.tasks = 0;
    fill_.bytes = 0;
    if (envelopes.empty()) return std::unique_ptr<Batch>();
    return std::make_unique<StagedTasks>(std::move(envelopes));
  }

  StatusOr<std::unique_ptr<Batch>> Decode(std::string_view bytes) override {
    if (committer_ == nullptr) {
      return FailedPrecondition(
          "the checkpoint holds tasks of an exactly-once run; continue with exactly-once");
    }
    SLUICE_ASSIGN_OR_RETURN(std::vector<sink::Envelope> envelopes, sink::DecodeBatch(bytes));
    return std::make_unique<StagedTasks>(std::move(envelopes));
  }

  Status Commit(const Batch& batch) override {
    const auto& envelopes = static_cast<const StagedTasks&>(batch).envelopes();
    gauges_->committing = std::ssize(envelopes);
    const Status committed = sink::CommitBatch(envelopes, *committer_);
    gauges_->committing = 0;
    has_refused_batch_ = has_startup_guard_ && results_->AreAllRefused(envelopes.size());
    return results_->Explain(committed);
  }

  [[nodiscard]] bool has_refused_batch() const override { return has_refused_batch_; }

  Status Close() override {
    Status status = writer_->Close();
    if (committer_ != nullptr) status.Update(committer_->Close());
    return status;
  }

  [[nodiscard]] BatchFill fill() const override { return fill_; }

  Status OpenEager(std::unique_ptr<Mapping> mapping, const RunnerOptions& options,
                   const sink::SinkSettings& settings, Warn warn) {
    sink::EagerWriterParts parts;
    wants_fields_ = mapping->wants_fields();
    SLUICE_ASSIGN_OR_RETURN(parts.handler, Handler(options, warn));
    mapping->on_task = [this](const Task* task, const Record& record) {
      origins_[task] = {.begin = record.begin, .place = record.place};
    };
    fails_job_ = parts.handler->fails_job();
    drops_ = options.failure_policy == "drop";
    if (has_startup_guard_ && !fails_job_) guard_mapper_ = mapping->mapper();
    parts.hooks.is_refusal = [mapper = &mapping->mapper()](const sink::Failure& failure) {
      return mapper->IsUnknownSecretOfRecord(failure);
    };
    if (OutlastsOutages(options)) {
      // A wrong address must still end the run, and so must a signal.
      parts.hooks.keeps_retrying = [this] { return has_task() && !is_stopped_(); };
    }
    const sink::SinkClient client = sink::MakeClient(settings, std::move(warn));
    parts.hooks.keeps_order = client.keeps_order;
    parts.mapper = std::move(mapping);
    parts.make_creator = RecordResults(client.make_creator, results_);
    parts.options = settings.writer_options;
    parts.host = HostWith(writer_metrics_.get());
    writer_mailbox_ = parts.host.mailbox;
    SLUICE_ASSIGN_OR_RETURN(writer_, sink::OpenEagerWriter(std::move(parts)));
    return {};
  }

  Status OpenStaged(std::unique_ptr<Mapping> mapping, const sink::SinkSettings& settings,
                    Warn warn) {
    mapping_ = mapping.get();
    wants_fields_ = mapping->wants_fields();
    const sink::StagedOptions& staged = *settings.staged_options;
    fill_.tasks_max = staged.max_staged_tasks();
    fill_.bytes_max = staged.max_staged_bytes();
    const sink::SinkClient client = sink::MakeClient(settings, std::move(warn));
    auto committer = sink::OpenStagedCommitter({.queue = *mapping->fixed_queue(),
                                                .writer = settings.writer_options,
                                                .staged = staged,
                                                .keeps_order = client.keeps_order},
                                               RecordResults(client.make_reader, results_),
                                               RecordResults(client.make_creator, results_),
                                               HostWith(committer_metrics_.get()));
    if (!committer.ok()) return results_->Explain(committer.status());
    committer_ = *std::move(committer);
    if (client.keeps_order(*mapping->fixed_queue())) {
      fill_.tasks_max = std::min(fill_.tasks_max, kOrderedBatchTasksMax);
    }
    sink::StagedWriterParts parts;
    parts.mapper = std::move(mapping);
    parts.handler = sink::FailJob();
    parts.options = staged;
    parts.is_google = client.is_google;
    parts.host = HostWith(writer_metrics_.get());
    SLUICE_ASSIGN_OR_RETURN(writer_, sink::OpenStagedWriter(std::move(parts)));
    return {};
  }

 private:
  struct Gauges {
    std::atomic<std::int64_t> committing{0};
    std::atomic<std::int64_t> postponed{0};
  };

  /// Sends each task that waits for its key as soon as the response for the one before arrives.
  Status AdvanceKeys() {
    const env::SteadyClock clock;
    const env::MonotonicTime end = clock.Now() + kKeyWaitMax;
    while (writer_->waiting_for_key() > 0 && clock.Now() < end) {
      writer_mailbox_->RunOneUntil(end);
      SLUICE_RETURN_IF_ERROR(writer_->Poll());
    }
    return {};
  }

  /// Until a record fits the templates, one that does not may as well show a mistyped template.
  void GuardMapping(const Record& record) {
    ++unmapped_records_;
    ParsedRecord parsed;
    if (!ParseRecord(record, wants_fields_, &parsed).ok()) return;
    Status mapped = guard_mapper_->ToTask(parsed).status();
    if (guard_mapper_->has_key()) mapped.Update(guard_mapper_->ToKey(parsed).status());
    if (mapped.ok()) {
      guard_mapper_.reset();
      unmapped_ = {};
    } else if (unmapped_.ok()) {
      unmapped_ = mapped;
      if (drops_) return;  // the policy logs it
      warn_(
          fmt::format("holding failed records until one fits the templates: {}", Message(mapped)));
    }
  }

  /// Adds to an error what becomes of the records that the startup guard holds.
  [[nodiscard]] Status ExplainHeld(const Status& status) const {
    if (status.ok() || writer_->held() == 0) return status;
    return Status(status.code(),
                  fmt::format("{}; the refused records were not acknowledged or checkpointed. If "
                              "they are invalid, --{} false passes them to on-failure",
                              Message(status),
                              sink::KeyOf(&sink::WriterOptions::Builder::set_startup_guard)));
  }

  StatusOr<std::unique_ptr<sink::FailedTaskHandler>> Handler(const RunnerOptions& options,
                                                             const Warn& warn) {
    const OriginOf origin = [this](const sink::FailedTask& failed) {
      if (failed.task() != nullptr) return origins_.at(failed.task());
      const Record& record = current_->parsed.record;
      return Origin{.begin = record.begin, .place = record.place};
    };
    if (options.keeps_dead_letters()) {
      return MakeHandler(
          options, files_, origin, [this]() -> const Record& { return current_->parsed.record; },
          warn);
    }
    auto refusals = std::make_unique<DeferredFailure>(
        origin, [this] { return current_ != nullptr && !current_->failure.ok(); });
    refusals_ = refusals.get();
    if (options.failure_policy == "drop") return DropRecords(origin, warn, std::move(refusals));
    return refusals;
  }

  const bool has_startup_guard_;
  const std::function<bool()> is_stopped_;
  const Warn warn_;
  env::PosixFileSystem files_;
  const std::shared_ptr<sink::MetricGroup> writer_metrics_;
  const std::shared_ptr<sink::MetricGroup> committer_metrics_;
  const std::shared_ptr<CreateResults> results_;
  const std::shared_ptr<Gauges> gauges_ = std::make_shared<Gauges>();
  const Mapping* mapping_ = nullptr;  // owned by the exactly-once writer; for the size of each task
  const Item* current_ = nullptr;     // set during Write
  /// Owned by the at-least-once writer; null if failed records become dead letters.
  DeferredFailure* refusals_ = nullptr;
  /// The origin of each record, by the address of its task in the writer, which reuses the address
  /// after the task is settled.
  std::unordered_map<const Task*, Origin> origins_;
  const Status ok_;
  std::shared_ptr<sink::Mailbox> writer_mailbox_;  // of the at-least-once writer
  bool has_written_ = false;                       // since the last poll
  bool wants_fields_ = true;
  bool fails_job_ = true;  // when a record cannot become a task
  bool has_refused_record_ = false;
  bool has_refused_batch_ = false;  // set by Commit, read after it
  bool has_reported_held_ = false;
  bool drops_ = false;
  std::optional<runner::RecordMapper> guard_mapper_;  // set until a record has fitted the templates
  Status unmapped_;  // meanwhile: the first that did not fit the templates
  std::uint64_t unmapped_records_ = 0;
  std::vector<Record> postponed_;
  std::size_t postponed_bytes_ = 0;
  BatchFill fill_;
  std::unique_ptr<sink::SinkCommitter> committer_;
  std::unique_ptr<sink::SinkWriter> writer_;
};

}  // namespace

StatusOr<std::unique_ptr<SinkPort>> MakeTaskSink(const RunnerOptions& options,
                                                 sink::MetricRegistry* metrics,
                                                 std::function<void(std::string_view)> warn,
                                                 std::function<bool()> is_stopped) {
  SLUICE_ASSIGN_OR_RETURN(sink::QueueDestination queue,
                          sink::QueueDestination::Parse(options.queue));
  SLUICE_ASSIGN_OR_RETURN(runner::RecordMapper mapper, RecordMapper::Make(MappingOf(options)));
  SLUICE_ASSIGN_OR_RETURN(const sink::SinkSettings settings, ToSinkSettings(options));
  auto sink = std::make_unique<TaskSink>(metrics, options, warn, std::move(is_stopped));
  auto mapping = std::make_unique<Mapping>(std::move(queue), std::move(mapper), warn);
  SLUICE_RETURN_IF_ERROR(
      options.sink_options.is_exactly_once()
          ? sink->OpenStaged(std::move(mapping), settings, std::move(warn))
          : sink->OpenEager(std::move(mapping), options, settings, std::move(warn)));
  return std::unique_ptr<SinkPort>(std::move(sink));
}

}  // namespace sluice::runner

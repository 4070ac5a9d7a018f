// SPDX-License-Identifier: Apache-2.0
#include "sluice/sink/staged/staged_writer.h"

#include <fmt/format.h>

#include <atomic>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "google/cloud/tasks/v2/task.pb.h"
#include "host_with_defaults.h"
#include "sink_option_table.h"
#include "sluice/sink/sink_settings.h"
#include "sluice/sink/staged/envelope_codec.h"
#include "sluice/sink/staged/task_check.h"
#include "sluice/sink/target_rules.h"
#include "sluice/sink/task_id.h"
#include "staged/replay_gauges.h"
#include "url_text.h"

namespace sluice::sink {
namespace {

namespace pb = google::cloud::tasks::v2;

/// Formats 128 random bits as 32 lower-case hexadecimal characters.
void AppendRandomId(env::Random& random, std::string& out) {
  for (int half = 0; half < 2; ++half)
    fmt::format_to(std::back_inserter(out), "{:016x}", random.Bits());
}

/// Finds a URL that the service would refuse at every commit. The committer must not check this: it
/// would then refuse a whole batch that an earlier version has staged, including its valid tasks.
Status CheckUrlToStage(const pb::Task& task, bool is_google) {
  if (!task.has_http_request()) {
    // Google documents only a limit in characters for a relative URI, which CheckTaskTarget
    // applies.
    if (is_google) return {};
    return CheckUrlText(task.app_engine_http_request().relative_uri(),
                        /*allows_control_characters=*/false);
  }
  const std::string_view url = task.http_request().url();
  if (!url.starts_with("http://") && !url.starts_with("https://")) {
    return InvalidArgument("the URL does not begin with http:// or https://");
  }
  if (!HasHost(url)) return InvalidArgument("the URL has no host");
  // We do not know Google's rule for control characters.
  return CheckUrlText(url, /*allows_control_characters=*/is_google);
}

class StagedWriter final : public SinkWriter {
 public:
  StagedWriter(std::unique_ptr<RecordMapper> mapper, const StagedOptions& options,
               const HostServices& host, bool is_google)
      : mapper_(std::move(mapper)),
        options_(options),
        is_google_(is_google),
        host_(host),
        skipped_(host.metrics->GetCounter("recordsSkipped")),
        send_errors_(host.metrics->GetCounter("numRecordsSendErrors")),
        gauges_(*host.metrics, "oldestStagedTaskAgeMillis", "stagedReplayBudgetMillis",
                *host_.wall_clock) {
    host.metrics->SetGauge(
        "stagedTasks", [sizes = sizes_] { return sizes->tasks.load(std::memory_order_relaxed); });
    host.metrics->SetGauge(
        "stagedBytes", [sizes = sizes_] { return sizes->bytes.load(std::memory_order_relaxed); });
  }

  Status Write(const AnyRecord& record) override;
  Status WriteTask(const QueueDestination& queue, pb::Task& task,
                   const std::optional<std::string>& key, const WriteContext& context) override;
  Status Flush(bool /*end_of_input*/) override { return CheckOpen(); }
  StatusOr<std::vector<Envelope>> PrepareCommit() override;
  Status Close() override;

 private:
  struct Sizes {
    std::atomic<std::int64_t> tasks{0};
    std::atomic<std::int64_t> bytes{0};
  };

  Status CheckOpen() const {
    return closed_ ? FailedPrecondition("staged writer is closed") : Status();
  }
  /// Counts a failed record and returns `refusal`.
  Status Refuse(Status refusal) {
    send_errors_.Add();
    return refusal;
  }
  Status CheckUnnamed() const {
    if (task_.name().empty()) return {};
    return FailedPrecondition(
        "staged writer: the serializer's task is already named; the sink assigns names");
  }
  /// Names `task_`, and adds it to the batch. Without a key, its id is random.
  Status Stage(const QueueDestination& queue, const std::optional<std::string>& key);
  Status CheckCapacity(std::int64_t additional) const;
  void ResetBatch();
  void PublishSizes() {
    sizes_->tasks.store(static_cast<std::int64_t>(batch_.size()), std::memory_order_relaxed);
    sizes_->bytes.store(staged_bytes_, std::memory_order_relaxed);
  }

  const std::unique_ptr<RecordMapper> mapper_;
  const StagedOptions options_;
  const bool is_google_;
  HostWithDefaults host_;
  Counter& skipped_;
  Counter& send_errors_;
  ReplayGauges gauges_;
  const std::shared_ptr<Sizes> sizes_ = std::make_shared<Sizes>();
  TaskIdHasher hasher_;
  pb::Task task_;  // of the current record; reused buffer
  std::vector<Envelope> batch_;
  std::int64_t staged_bytes_ = 0;
  bool closed_ = false;
};

Status MissingKey(std::string_view kind) {
  return FailedPrecondition(
      "staged writer: the task id extractor returned {} key; every record needs a key for "
      "deduplication",
      kind);
}

Status StagedWriter::CheckCapacity(std::int64_t additional) const {
  const auto count = static_cast<std::int64_t>(batch_.size());
  if (count < options_.max_staged_tasks() &&
      additional <= options_.max_staged_bytes() - staged_bytes_) {
    return {};
  }
  return ResourceExhausted(
      "staged writer is full: stagedTasks={} of {}={}, stagedBytes={} of {}={}, the next task adds "
      "{} bytes; shorten the checkpoint interval, raise the limit together with the memory, or "
      "raise the parallelism",
      count, KeyOf(&StagedOptions::Builder::set_max_staged_tasks), options_.max_staged_tasks(),
      staged_bytes_, KeyOf(&StagedOptions::Builder::set_max_staged_bytes),
      options_.max_staged_bytes(), additional);
}

Status StagedWriter::Write(const AnyRecord& record) {
  SLUICE_RETURN_IF_ERROR(CheckOpen());
  const StatusOr<const QueueDestination*> queue = mapper_->Resolve(record);
  if (!queue.ok()) return FailedPrecondition("staged writer: the destination resolver failed");
  if (*queue == nullptr) {
    return FailedPrecondition("staged writer: the destination resolver returned null");
  }
  task_.Clear();
  const StatusOr<bool> kept = mapper_->Serialize(record, task_);
  if (!kept.ok()) {
    return Refuse(InvalidArgument("staged writer: serialization failed in the serializer"));
  }
  if (!*kept) {
    skipped_.Add();
    return {};
  }
  SLUICE_RETURN_IF_ERROR(CheckUnnamed());
  const QueueDestination& resolved = **queue;
  if (!mapper_->has_task_ids()) return Stage(resolved, std::nullopt);
  const StatusOr<std::optional<std::string>> key = mapper_->TaskKey(record);
  if (!key.ok()) return Refuse(FailedPrecondition("staged writer: the task id extractor failed"));
  return key->has_value() ? Stage(resolved, *key) : MissingKey("no");
}

Status StagedWriter::WriteTask(const QueueDestination& queue, pb::Task& task,
                               const std::optional<std::string>& key,
                               const WriteContext& /*context*/) {
  SLUICE_RETURN_IF_ERROR(CheckOpen());
  task_.Clear();
  task_.Swap(&task);
  SLUICE_RETURN_IF_ERROR(CheckUnnamed());
  return Stage(queue, key);
}

Status StagedWriter::Stage(const QueueDestination& queue, const std::optional<std::string>& key) {
  if (key && key->empty()) return MissingKey("an empty");
  std::string& name = *task_.mutable_name();
  name.append(queue.path()).append("/tasks/");
  if (key) {
    hasher_.AppendId(*key, name);
  } else {
    AppendRandomId(*host_.random, name);
  }

  // Checks the size before the capacity: for a task that can never fit the error must not suggest a
  // shorter checkpoint interval.
  const std::size_t size = task_.ByteSizeLong();
  if (size > kStagedTaskBytesMax) {
    return Refuse(InvalidArgument(
        "staged writer: serialization failed: the named task has {} bytes; it must have 1 to {}",
        size, kStagedTaskBytesMax));
  }
  const std::int64_t additional = static_cast<std::int64_t>(size) + kEnvelopeOverheadBytes;
  SLUICE_RETURN_IF_ERROR(CheckCapacity(additional));
  const std::int64_t origin = NowMillis(*host_.wall_clock);
  SLUICE_ASSIGN_OR_RETURN(const std::int64_t deadline, options_.DeadlineMillis(origin));
  if (const Status url = CheckUrlToStage(task_, is_google_); !url.ok()) {
    return Refuse(InvalidArgument(
        "staged writer: serialization failed: the task violates its target constraints: {}",
        Message(url)));
  }
  // Not needed in the committer, where parsing refuses invalid UTF-8.
  if (!CheckTaskText(task_).ok() || !CheckTaskTarget(task_).ok()) {
    return Refuse(InvalidArgument(
        "staged writer: serialization failed: the task violates its target constraints"));
  }
  std::string bytes(size, '\0');
  std::ignore =
      task_.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(bytes.data()));
  batch_.push_back({.queue = queue,
                    .origin_millis = origin,
                    .deadline_millis = deadline,
                    .task = std::move(bytes),
                    .is_checked = true});
  staged_bytes_ += additional;
  PublishSizes();
  gauges_.Add(origin, deadline);
  return {};
}

void StagedWriter::ResetBatch() {
  batch_.clear();
  staged_bytes_ = 0;
  PublishSizes();
  gauges_.Clear();
}

StatusOr<std::vector<Envelope>> StagedWriter::PrepareCommit() {
  SLUICE_RETURN_IF_ERROR(CheckOpen());
  std::vector<Envelope> batch = std::exchange(batch_, {});
  ResetBatch();
  return batch;
}

Status StagedWriter::Close() {
  closed_ = true;
  ResetBatch();
  batch_.shrink_to_fit();
  return {};
}

}  // namespace

StatusOr<std::unique_ptr<SinkWriter>> OpenStagedWriter(StagedWriterParts parts) {
  SLUICE_RETURN_IF_ERROR(CheckHost(parts.host));
  SLUICE_RETURN_IF_ERROR(CheckHandler(parts.handler.get()));
  if (!parts.handler->fails_job()) {
    return InvalidArgument(
        "exactly-once delivery requires the failed-task handler FailJob: others may drop records");
  }
  if (parts.mapper != nullptr) {
    SLUICE_RETURN_IF_ERROR(CheckFixedQueue(parts.mapper->fixed_queue()));
    SLUICE_RETURN_IF_ERROR(parts.mapper->Open(
        {.subtask_index = parts.host.subtask_index, .metrics = parts.host.metrics}));
  }
  std::unique_ptr<SinkWriter> writer = std::make_unique<StagedWriter>(
      std::move(parts.mapper), parts.options, parts.host, parts.is_google);
  return writer;
}

}  // namespace sluice::sink

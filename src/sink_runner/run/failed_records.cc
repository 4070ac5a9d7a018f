// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/run/failed_records.h"

#include <google/pubsub/v1/pubsub.pb.h>

#include <string>

#include "sink_runner/options/sink_settings.h"
#include "sink_runner/run/dead_letter_file.h"

namespace sluice::sink_runner {
namespace {

constexpr Duration kTopicCheckInterval = absl::Seconds(1);

std::string MessageOf(const FailedRecord& failed) {
  return failed.task ? "CreateTask failed with " + failed.cause.class_name()
                     : "record could not be serialized";
}

/// Makes a dead letter of the unchanged record.
void FillMessage(const Record& record, google::pubsub::v1::PubsubMessage* message) {
  message->set_data(record.text);
  if (record.is_too_long) (*message->mutable_attributes())["dlq-is-cut"] = "true";
  if (record.kafka != nullptr) {  // its key and headers need not be valid attributes
    auto& attributes = *message->mutable_attributes();
    attributes["kafka-topic"] = record.kafka->topic;
    attributes["kafka-partition"] = std::to_string(record.kafka->partition);
    attributes["kafka-offset"] = std::to_string(record.kafka->offset);
  }
  if (record.message == nullptr) return;
  message->set_ordering_key(record.message->ordering_key);
  for (const auto& [name, value] : record.message->attributes) {
    (*message->mutable_attributes())[name] = value;
  }
}

StatusOr<sink::PubSubDeadLetterSettings> TopicSettings(const RunnerOptions& options) {
  sink::PubSubDeadLetterSettings::Builder builder;
  builder.topic(options.dead_letter_topic->project, options.dead_letter_topic->id);
  SLUICE_RETURN_IF_ERROR(options.messages_at.ApplyTo(&builder));
  return builder.Build();
}

}  // namespace

FailedRecords::FailedRecords(const RunnerOptions& options, SinkEnvironment environment,
                             sink::QueueDestination queue, const env::Warnings::Receiver& warn,
                             Parts parts)
    : environment_(std::move(environment)),
      queue_(std::move(queue)),
      parts_(std::move(parts)),
      is_topic_(options.dead_letter_topic.has_value()),
      is_table_(!options.postgres.table.empty()),
      warn_(warn),
      warnings_(warn),
      thread_(environment_.make_thread()) {}

StatusOr<std::unique_ptr<FailedRecords>> FailedRecords::Open(const RunnerOptions& options,
                                                             const SinkEnvironment& environment,
                                                             sink::MetricRegistry* metrics,
                                                             const env::Warnings::Receiver& warn,
                                                             Parts parts) {
  SLUICE_ASSIGN_OR_RETURN(sink::QueueDestination queue,
                          sink::QueueDestination::Parse(options.queue));
  SLUICE_ASSIGN_OR_RETURN(const sink::SinkSettings settings, ToSinkSettings(options));
  std::unique_ptr<FailedRecords> self(
      new FailedRecords(options, environment, std::move(queue), warn, std::move(parts)));
  self->metrics_ = metrics->Group("writer");
  self->counters_.push_back(&self->metrics_->GetCounter("numRecordsSendErrors"));
  if (settings.writer_options.per_destination_metrics()) {
    self->counters_.push_back(&self->metrics_->Group("destination")
                                   ->Group(self->queue_.path())
                                   ->GetCounter("sendErrors"));
  }
  if (options.keeps_dead_letters()) SLUICE_RETURN_IF_ERROR(self->OpenLetters(options));
  return self;
}

Status FailedRecords::OpenLetters(const RunnerOptions& options) {
  if (is_topic_) {
    SLUICE_ASSIGN_OR_RETURN(sink::PubSubDeadLetterSettings settings, TopicSettings(options));
    letters_ = environment_.make_topic(
        std::move(settings),
        [this](google::pubsub::v1::PubsubMessage* message) { FillMessage(*current_, message); });
  } else {
    letters_ = MakeDeadLetterFile(
        *environment_.files, options.dead_letter_file,
        [this]() -> const Record& { return *current_; }, /*keeps_records=*/is_table_);
  }
  return letters_->Open({.metrics = metrics_.get()});
}

FailedRecords::~FailedRecords() {
  thread_.reset();
  if (letters_ != nullptr) IgnoreError(letters_->Close(), "every stored letter was flushed");
}

FailedRecords::Result FailedRecords::Poll() {
  if (letters_ == nullptr) return Finish(std::exchange(waiting_, {}));
  Result result;
  if (const std::optional<Status> stored = std::exchange(stored_, std::nullopt)) {
    if (!stored->ok() && is_topic_ && sink::Failure(*stored).transient() &&
        parts_.keeps_retrying()) {
      const env::MonotonicTime now = environment_.clock->Now();
      warnings_.Add(fmt::format("{}; retrying", Message(*stored)), now);
      retry_at_ = env::After(
          now, backoff_.Next(environment_.random != nullptr ? *environment_.random : random_));
    } else {
      failure_ = *stored;
      backoff_.Reset();
      result = Finish(std::exchange(storing_, {}));
    }
  }
  if (retry_at_ && environment_.clock->Now() >= *retry_at_) BeginStore();
  if (!storing_.empty() || waiting_.empty()) return result;
  if (failure_.ok()) {
    storing_ = std::exchange(waiting_, {});
    BeginStore();
  } else if (result.records.empty()) {
    return Finish(std::exchange(waiting_, {}));
  }
  return result;
}

void FailedRecords::BeginStore() {
  retry_at_.reset();
  thread_->Post([this] { parts_.mailbox->Post([this, stored = Store()] { stored_ = stored; }); });
}

Status FailedRecords::Store() {
  // The topic's subscription may have been deleted since the run began.
  if (const env::MonotonicTime now = environment_.clock->Now();
      parts_.check_topic && now >= check_topic_at_) {
    SLUICE_RETURN_IF_ERROR(parts_.check_topic());
    check_topic_at_ = env::After(now, kTopicCheckInterval);
  }
  for (const FailedRecord& failed : storing_) {
    current_ = &failed.record;
    // A message has room for either the task or the record.
    const bool has_task = failed.task && (!is_topic_ || failed.record.text.empty());
    const TaskTemplate::Task* const task = has_task ? &*failed.task : nullptr;
    SLUICE_RETURN_IF_ERROR(letters_->Offer({queue_, task, MessageOf(failed), failed.cause}));
  }
  return letters_->Flush();
}

FailedRecords::Result FailedRecords::Finish(std::vector<FailedRecord> records) {
  if (records.empty()) return {};
  if (!failure_.ok()) {
    Status error = WithPrefix(
        fmt::format("{}: the dead letter was not stored", records.front().record.place), failure_);
    return {std::move(records), std::move(error)};
  }
  for (sink::Counter* const counter : counters_) counter->Add(std::ssize(records));
  // A dead-letter file has the causes itself. The deletion of a row is logged in any case.
  if (letters_ == nullptr || is_topic_ || is_table_) {
    for (const FailedRecord& failed : records) {
      warn_(fmt::format("{}: a record {}: {}: {}", failed.record.place,
                        letters_ == nullptr ? "was dropped" : "became a dead letter",
                        MessageOf(failed), failed.cause.ToString()));
    }
  }
  return {std::move(records), {}};
}

}  // namespace sluice::sink_runner

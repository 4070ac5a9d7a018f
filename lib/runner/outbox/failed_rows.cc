// SPDX-License-Identifier: Apache-2.0
#include "runner/outbox/failed_rows.h"

#include <chrono>
#include <utility>

#include "env/backoff.h"
#include "env/sleep.h"
#include "runner/make_handler.h"
#include "runner/sink_settings.h"
#include "sluice/env/system.h"

namespace sluice::runner {
namespace {

constexpr Duration kTopicCheckInterval = absl::Seconds(1);

std::string MessageOf(const FailedRow& row) {
  return row.task ? "CreateTask failed with " + row.cause.class_name()
                  : "record could not be serialized";
}

}  // namespace

FailedRows::FailedRows(const RunnerOptions& options, sink::QueueDestination queue,
                       env::Warnings::Receiver warn)
    : queue_(std::move(queue)),
      is_topic_(options.dead_letter_topic.has_value()),
      waits_for_topic_(is_topic_ && options.waits_for_service),
      warn_(warn),
      drops_(!options.keeps_dead_letters()),
      warnings_(std::move(warn)) {}

StatusOr<std::unique_ptr<FailedRows>> FailedRows::Open(const RunnerOptions& options,
                                                       sink::MetricRegistry* metrics,
                                                       const env::Warnings::Receiver& warn,
                                                       TopicCheck check_topic) {
  SLUICE_ASSIGN_OR_RETURN(sink::QueueDestination queue,
                          sink::QueueDestination::Parse(options.queue));
  SLUICE_ASSIGN_OR_RETURN(const sink::SinkSettings settings, ToSinkSettings(options));
  std::unique_ptr<FailedRows> self(new FailedRows(options, std::move(queue), warn));
  self->check_topic_ = std::move(check_topic);
  self->metrics_ = metrics->Group("writer");
  self->counters_.push_back(&self->metrics_->GetCounter("numRecordsSendErrors"));
  if (settings.writer_options.per_destination_metrics()) {
    self->counters_.push_back(&self->metrics_->Group("destination")
                                   ->Group(self->queue_.path())
                                   ->GetCounter("sendErrors"));
  }
  const auto record = [rows = self.get()]() -> const Record& { return rows->current_->record; };
  const auto origin = [record](const sink::FailedTask& /*failed*/) {
    return Origin{.begin = {}, .place = record().place};
  };
  SLUICE_ASSIGN_OR_RETURN(self->handler_, MakeHandler(options, self->files_, origin, record, warn));
  SLUICE_RETURN_IF_ERROR(self->handler_->Open({.metrics = self->metrics_.get()}));
  return self;
}

FailedRows::~FailedRows() {
  stop_.request_stop();
  if (stored_.valid()) stored_.wait();
  if (handler_ != nullptr) IgnoreError(handler_->Close(), "the rows of unflushed letters stay");
}

FailedRows::Result FailedRows::Poll() {
  Result result;
  if (stored_.valid()) {
    if (stored_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return result;
    failure_ = stored_.get();
    result = {std::exchange(storing_, {}), failure_};
    if (!failure_.ok()) {
      result.status =
          Status(failure_.code(), fmt::format("{}: the dead letter was not stored: {}",
                                              result.rows.front().record.place, Message(failure_)));
      return result;
    }
    for (sink::Counter* const counter : counters_) counter->Add(std::ssize(result.rows));
  }
  if (waiting_.empty()) return result;
  if (!failure_.ok()) return {std::exchange(waiting_, {}), failure_};
  storing_ = std::exchange(waiting_, {});
  stored_ = std::async(std::launch::async, [this] { return Store(); });
  return result;
}

Status FailedRows::Store() {
  env::SystemRandom random;
  for (env::Backoff backoff;;) {
    Status stored = StoreOnce();
    if (stored.ok() || !waits_for_topic_ || !sink::Failure(stored).transient()) return stored;
    warnings_.Add(fmt::format("{}; retrying", Message(stored)), env::SteadyClock().Now());
    if (!env::SleepFor(backoff.Next(random), stop_.get_token())) return stored;
  }
}

Status FailedRows::StoreOnce() {
  // The topic's subscription may have been deleted since the run began.
  if (const env::MonotonicTime now = env::SteadyClock().Now(); now >= check_topic_at_) {
    SLUICE_RETURN_IF_ERROR(check_topic_());
    check_topic_at_ = env::After(now, kTopicCheckInterval);
  }
  for (const FailedRow& row : storing_) {
    current_ = &row;
    // A message has room for either the task or the record.
    const RecordMapper::Task* const task = row.task && !is_topic_ ? &*row.task : nullptr;
    SLUICE_RETURN_IF_ERROR(handler_->Handle({queue_, task, MessageOf(row), row.cause}));
  }
  SLUICE_RETURN_IF_ERROR(handler_->Flush());
  if (drops_) return {};  // the policy has logged them
  for (const FailedRow& row : storing_) {
    warn_(fmt::format("{}: a record became a dead letter: {}: {}", row.record.place, MessageOf(row),
                      row.cause.ToString()));
  }
  return {};
}

}  // namespace sluice::runner

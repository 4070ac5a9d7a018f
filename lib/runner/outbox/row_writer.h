// SPDX-License-Identifier: Apache-2.0
#pragma once

// Creates the tasks of rows with the at-least-once writer of lib/sink, and reports the result of
// each row. No call blocks while fewer than `max_in_flight()` rows are without a result.
//
// Threading: one thread, on which `on_result` runs too. Failure: errors end the run.

#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "env/warnings.h"
#include "runner/options.h"
#include "runner/outbox/row_mapper.h"
#include "sluice/sink/mailbox.h"
#include "sluice/sink/metrics.h"
#include "sluice/sink/sink_writer.h"
#include "sluice/sink/task_creator.h"

namespace sluice::runner {

class RowWriter {
 public:
  /// The outcome is empty if the task exists, and otherwise a failure that is no longer retried.
  using OnResult = std::function<void(const std::string& row_key, const RecordMapper::Task& task,
                                      const sink::CreateOutcome& outcome)>;
  /// Whether a failure concerns only its row, so that the later rows of its key can proceed.
  using IsRefusal = std::function<bool(const sink::Failure& failure)>;

  static StatusOr<std::unique_ptr<RowWriter>> Open(const RunnerOptions& options,
                                                   sink::MetricRegistry* metrics,
                                                   const env::Warnings::Receiver& warn,
                                                   IsRefusal is_refusal, OnResult on_result);

  void Add(std::string row_key, RowTask task) {
    unsent_.emplace_back(std::move(row_key), std::move(task));
  }
  /// Sends the added tasks together and any retries that are due, and reports results.
  Status Poll();
  /// Returns early after a response.
  void WaitUntil(env::MonotonicTime time) { mailbox_->RunOneUntil(time); }
  Status Close() { return writer_->Close(); }

  [[nodiscard]] int max_in_flight() const { return max_in_flight_; }

 private:
  class Handover;
  using Unsent = std::pair<std::string, RowTask>;

  RowWriter() = default;

  int max_in_flight_ = 0;
  std::vector<Unsent> unsent_;
  /// By the address of the task in the writer, which reuses the address after the result.
  std::unordered_map<const RecordMapper::Task*, std::string> row_keys_;
  const std::shared_ptr<sink::Mailbox> mailbox_ = std::make_shared<sink::ThreadMailbox>();
  std::shared_ptr<sink::MetricGroup> metrics_;
  std::unique_ptr<sink::SinkWriter> writer_;
};

}  // namespace sluice::runner

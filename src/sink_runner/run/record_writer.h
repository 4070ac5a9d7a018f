// SPDX-License-Identifier: Apache-2.0
#pragma once

// Creates tasks with the at-least-once writer of lib/sink, and reports the result of each record.
// No call blocks while at most `max_in_flight()` records are without a result.
//
// Threading: one thread, on which the hooks run too. Failure: errors end the run.

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "env/warnings.h"
#include "sink_runner/options/options.h"
#include "sink_runner/run/record_fate.h"
#include "sink_runner/run/record_task.h"
#include "sink_runner/run/sink_environment.h"
#include "sluice/sink/sink_writer.h"

namespace sluice::sink_runner {

class RecordWriter {
 public:
  struct Parts {
    /// Whether the later tasks of a key may proceed after this failure.
    std::function<bool(const sink::Failure&)> is_refusal;
    /// Whether a transient failure is retried although its attempts are used up.
    std::function<bool()> keeps_retrying;
    /// The outcome is empty if the task exists, and otherwise a failure that is no longer retried.
    std::function<void(const RecordId&, const TaskTemplate::Task&, const sink::CreateOutcome&)>
        on_result;
    /// If set, it is asked before each attempt, as sink::ResultHooks::may_send.
    std::function<StatusOr<bool>(const RecordId&)> may_send = nullptr;
  };

  static StatusOr<std::unique_ptr<RecordWriter>> Open(const RunnerOptions& options,
                                                      const SinkEnvironment& environment,
                                                      sink::MetricRegistry* metrics,
                                                      const env::Warnings::Receiver& warn,
                                                      Parts parts);

  void Add(RecordId id, RecordTask task) { unsent_.emplace_back(std::move(id), std::move(task)); }
  /// Sends the added tasks together and any retries that are due, and reports results.
  Status Poll();
  /// Returns early after a response. Requires: no Add since the last Poll, or that task could
  /// overtake one of its key that fails meanwhile.
  void WaitUntil(env::MonotonicTime time) { mailbox_->RunOneUntil(time); }
  Status Close() { return writer_->Close(); }

  /// Whether tasks wait for a Poll, or for an earlier task of their key.
  [[nodiscard]] bool has_unsent() const {
    return !unsent_.empty() || writer_->waiting_for_key() > 0;
  }
  [[nodiscard]] bool has_full_line() const { return writer_->has_full_line(); }
  [[nodiscard]] int max_in_flight() const { return max_in_flight_; }
  [[nodiscard]] const sink::QueueDestination& queue() const { return queue_; }
  /// Poll and WaitUntil run its mail.
  [[nodiscard]] const std::shared_ptr<sink::Mailbox>& mailbox() const { return mailbox_; }

 private:
  explicit RecordWriter(sink::QueueDestination queue) : queue_(std::move(queue)) {}

  const sink::QueueDestination queue_;
  int max_in_flight_ = 0;
  std::vector<std::pair<RecordId, RecordTask>> unsent_;
  std::shared_ptr<sink::Mailbox> mailbox_;
  std::shared_ptr<sink::MetricGroup> metrics_;
  std::unique_ptr<sink::SinkWriter> writer_;
};

}  // namespace sluice::sink_runner

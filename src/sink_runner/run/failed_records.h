// SPDX-License-Identifier: Apache-2.0
#pragma once

// Applies `on-failure` to the failed records of any source: drops them, or stores them as dead
// letters. That happens on a second thread, so that a slow disk or an unreachable topic holds up
// neither the other records nor a table's transaction. The dead letter of a row always contains the
// whole row, because the row is deleted afterwards.
//
// Threading: one thread. Failure: a dead letter that cannot be stored ends the run, and its record
// is given back. A run that waits out an outage for its tasks also waits for the topic.

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "env/backoff.h"
#include "env/warnings.h"
#include "sink_runner/options/options.h"
#include "sink_runner/run/record_fate.h"
#include "sink_runner/run/sink_environment.h"
#include "sluice/env/system.h"

namespace sluice::sink_runner {

class FailedRecords {
 public:
  /// Errors: the dead-letter topic would discard its messages.
  using TopicCheck = std::function<Status()>;
  struct Parts {
    /// The second thread posts its results here, which wakes the run.
    std::shared_ptr<sink::Mailbox> mailbox;
    /// Whether a transient failure of the topic is retried.
    std::function<bool()> keeps_retrying;
    TopicCheck check_topic = nullptr;
  };
  struct Result {
    std::vector<FailedRecord> records;
    Status status;  // OK: they are dropped, or their dead letters are durable
  };

  /// Requires: the policy is not `fail`.
  static StatusOr<std::unique_ptr<FailedRecords>> Open(const RunnerOptions& options,
                                                       const SinkEnvironment& environment,
                                                       sink::MetricRegistry* metrics,
                                                       const env::Warnings::Receiver& warn,
                                                       Parts parts);
  FailedRecords(const FailedRecords&) = delete;
  FailedRecords& operator=(const FailedRecords&) = delete;
  /// Abandons the records that are not being stored yet.
  ~FailedRecords();

  void Add(FailedRecord failed) { waiting_.push_back(std::move(failed)); }
  /// Does not block. Returns the records that were finished since the last call.
  Result Poll();

 private:
  FailedRecords(const RunnerOptions& options, SinkEnvironment environment,
                sink::QueueDestination queue, const env::Warnings::Receiver& warn, Parts parts);

  [[nodiscard]] Status OpenLetters(const RunnerOptions& options);
  void BeginStore();
  [[nodiscard]] Status Store();
  [[nodiscard]] Result Finish(std::vector<FailedRecord> records);

  const SinkEnvironment environment_;
  const sink::QueueDestination queue_;
  const Parts parts_;
  const bool is_topic_;
  const bool is_table_;
  const env::Warnings::Receiver warn_;
  env::Warnings warnings_;
  std::shared_ptr<sink::MetricGroup> metrics_;
  std::vector<sink::Counter*> counters_;  // of failed records
  std::vector<FailedRecord> waiting_;
  std::optional<Status> stored_;  // the result of the second thread
  env::Backoff backoff_;
  env::SystemRandom random_;
  std::optional<env::MonotonicTime> retry_at_;
  Status failure_;  // after one, no further dead letter is stored
  std::unique_ptr<env::Executor> thread_;

  // These belong to the second thread from BeginStore until `stored_` is set.
  std::unique_ptr<sink::DeadLetterQueue> letters_;  // null with the policy `drop`
  env::MonotonicTime check_topic_at_;
  std::vector<FailedRecord> storing_;
  const Record* current_ = nullptr;
};

}  // namespace sluice::sink_runner

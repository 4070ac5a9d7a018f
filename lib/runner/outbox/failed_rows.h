// SPDX-License-Identifier: Apache-2.0
#pragma once

// Applies `on-failure` to rows. The dead letter of a row always contains the whole row, because the
// row is deleted afterwards. Dead letters are stored on a second thread, so that a slow disk or an
// unreachable topic keeps no transaction open.
//
// Threading: one thread. Failure: a dead letter that cannot be stored ends the run, and its row
// stays. A run that waits for the service also waits for the topic.

#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "env/posix/file_system.h"
#include "env/warnings.h"
#include "runner/options.h"
#include "runner/record_mapper.h"
#include "sluice/sink/failed_task_handler.h"

namespace sluice::runner {

struct FailedRow {
  std::string key;
  Record record;
  std::optional<RecordMapper::Task> task;  // if the service has refused it
  sink::Failure cause;
};

class FailedRows {
 public:
  /// Errors: the dead-letter topic would discard its messages.
  using TopicCheck = std::function<Status()>;
  struct Result {
    std::vector<FailedRow> rows;
    Status status;  // OK: they may be deleted
  };

  /// Requires: the policy is not `fail`.
  static StatusOr<std::unique_ptr<FailedRows>> Open(const RunnerOptions& options,
                                                    sink::MetricRegistry* metrics,
                                                    const env::Warnings::Receiver& warn,
                                                    TopicCheck check_topic);
  FailedRows(const FailedRows&) = delete;
  FailedRows& operator=(const FailedRows&) = delete;
  /// Abandons the rows that are not stored yet.
  ~FailedRows();

  void Add(FailedRow row) { waiting_.push_back(std::move(row)); }
  /// Does not block. Returns the rows that were finished since the last call.
  Result Poll();

 private:
  FailedRows(const RunnerOptions& options, sink::QueueDestination queue,
             env::Warnings::Receiver warn);

  Status Store();
  Status StoreOnce();

  const sink::QueueDestination queue_;
  const bool is_topic_;
  const bool waits_for_topic_;
  const env::Warnings::Receiver warn_;
  const bool drops_;
  env::Warnings warnings_;
  env::PosixFileSystem files_;
  std::shared_ptr<sink::MetricGroup> metrics_;
  std::vector<sink::Counter*> counters_;  // of failed records
  std::vector<FailedRow> waiting_;
  Status failure_;  // after one, the handler is not used again
  std::stop_source stop_;
  std::future<Status> stored_;

  // These belong to the second thread while `stored_` is valid.
  std::unique_ptr<sink::FailedTaskHandler> handler_;
  TopicCheck check_topic_;
  env::MonotonicTime check_topic_at_;
  std::vector<FailedRow> storing_;
  const FailedRow* current_ = nullptr;
};

}  // namespace sluice::runner

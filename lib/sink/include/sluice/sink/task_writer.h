// SPDX-License-Identifier: Apache-2.0
#pragma once

// The writer for an ordinary program, which CloudTasksSink::Open returns. It creates a task for
// each record, at least once. A stream processor uses sink_writer.h instead.
//
// Threading: call a writer from one thread at a time. It handles responses and retries only during
// your calls, so call Flush before your program pauses.
// Ownership: the writer needs neither its sink nor a record after the call that took it. Its
// destructor flushes, and may call the failed-task handler. It stops retrying after 30 seconds, and
// can report a failure only on standard error, so prefer Close.
// Failure: Close returns the first error of any call. After an error, any record since the last
// successful Flush may lack its task. Open a new writer and repeat those records, because a writer
// that could not create a task stays failed.

#include <functional>
#include <memory>
#include <utility>

#include "sluice/sink/client.h"
#include "sluice/sink/mailbox.h"
#include "sluice/sink/metrics.h"
#include "sluice/sink/sink_writer.h"
#include "sluice/status.h"

namespace sluice::sink {

/// The part of TaskWriter that does not depend on the record type.
class HostedWriter {
 public:
  static StatusOr<std::unique_ptr<HostedWriter>> Open(const SinkSettings& settings,
                                                      std::unique_ptr<RecordMapper> mapper,
                                                      const SinkClient& client);
  ~HostedWriter();

  Status Write(const AnyRecord& record);
  Status Flush();
  Status Close();
  MetricRegistry& metrics() { return metrics_; }

 private:
  HostedWriter() = default;
  Status Remember(Status status);
  /// Handles responses and sends what is due, until `is_done` returns true or the writer fails.
  Status PollUntil(const std::function<bool()>& is_done);
  Status FlushInLimitedTime();

  MetricRegistry metrics_;
  const std::shared_ptr<Mailbox> mailbox_ = std::make_shared<ThreadMailbox>();
  std::unique_ptr<SinkWriter> writer_;
  Status first_error_;
  bool is_closed_ = false;
};

template <typename T>
class TaskWriter {
 public:
  explicit TaskWriter(std::unique_ptr<HostedWriter> writer) : writer_(std::move(writer)) {}

  /// Starts to create the record's task. It waits only if too many tasks are in flight, or, in an
  /// ordered queue, for the previous task of the same key. An error may belong to an earlier
  /// record.
  [[nodiscard]] Status Write(const T& record) {
    return writer_->Write({.value = std::addressof(record), .context = {}});
  }
  /// Waits until each record so far has become a task, or has gone to the failed-task handler.
  [[nodiscard]] Status Flush() { return writer_->Flush(); }
  /// Flushes, and closes the connection. Closing again returns the same result.
  [[nodiscard]] Status Close() { return writer_->Close(); }
  [[nodiscard]] MetricRegistry& metrics() { return writer_->metrics(); }

 private:
  std::unique_ptr<HostedWriter> writer_;
};

}  // namespace sluice::sink

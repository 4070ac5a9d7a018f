// SPDX-License-Identifier: Apache-2.0
#pragma once

// Handlers that decide what happens to a record that cannot become a task. A handler can log and
// drop the record, send the record to a dead-letter queue, or fail the job. To fail the job means
// to return an error to the program that runs the sink, which must then restart from its last
// checkpoint (see host.h). You have this choice only with at-least-once delivery.
//
// Threading: each writer has its own handler, and calls it only on the thread that calls the
// writer.
// Failure: an error from any function of a handler fails the job.

#include <memory>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "sluice/sink/failed_task.h"
#include "sluice/sink/metrics.h"
#include "sluice/status.h"

namespace sluice::sink {

/// The information that a writer passes to the `Open` function of your handler, dead-letter queue
/// or serializer.
struct HandlerContext {
  int subtask_index = 0;
  /// The metric group of the writer. It outlives the handler.
  MetricGroup* metrics = nullptr;
};

/// Decides what happens to a failed record. Use FailJob, LogAndDrop or SendToDeadLetterQueue, or
/// implement your own.
class FailedTaskHandler {
 public:
  virtual ~FailedTaskHandler() = default;
  /// Called once, before the writer opens its client for the service.
  [[nodiscard]] virtual Status Open(const HandlerContext& context);
  /// Deals with one failed record. Return OK to let the job continue without the record.
  [[nodiscard]] virtual Status Handle(const FailedTask& failed) = 0;
  /// Called when the writer is flushed for a checkpoint, after all its CreateTask calls have
  /// finished. When it returns OK, every record that was handled so far must be durable.
  [[nodiscard]] virtual Status Flush();
  [[nodiscard]] virtual Status Close();
  /// Returns true only for FailJob, the only handler that exactly-once delivery accepts.
  [[nodiscard]] virtual bool fails_job() const { return false; }
};

/// Implement this to store failed records, and pass it to SendToDeadLetterQueue. Records arrive at
/// least once: after a restart, the same record can be offered again.
class DeadLetterQueue {
 public:
  virtual ~DeadLetterQueue() = default;
  [[nodiscard]] virtual Status Open(const HandlerContext& context);
  /// Accepts a failed record. The queue may buffer the record until `Flush`.
  [[nodiscard]] virtual Status Offer(const FailedTask& failed) = 0;
  [[nodiscard]] virtual Status Flush() = 0;
  [[nodiscard]] virtual Status Close();
};

/// Receives a warning for each dropped record.
using WarningLog = absl::AnyInvocable<void(std::string_view)>;

/// Returns the default handler, which fails the job at the first failed record.
[[nodiscard]] std::unique_ptr<FailedTaskHandler> FailJob();
/// Returns a handler that drops each failed record and passes a warning to `log`. If `log` is null,
/// the warning goes to standard error.
[[nodiscard]] std::unique_ptr<FailedTaskHandler> LogAndDrop(WarningLog log = nullptr);
/// Returns a handler that offers each failed record to `queue`, or null if `queue` is null.
[[nodiscard]] std::unique_ptr<FailedTaskHandler> SendToDeadLetterQueue(
    std::unique_ptr<DeadLetterQueue> queue);
/// Checks the result of a user's handler factory. Returns INVALID_ARGUMENT if `handler` is null.
[[nodiscard]] Status CheckHandler(const FailedTaskHandler* handler);

}  // namespace sluice::sink

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface through which a host (the program that runs the sink) writes records, with
// at-least-once or exactly-once delivery. A checkpoint is the saved state from which the host
// resumes after a restart, and a barrier is the point at which the host takes one. host.h explains
// these terms further.
//
// At a barrier, call `Flush(false)` and then `PrepareCommit`, and store the returned envelopes
// (tasks that are built but not yet created) in the checkpoint. When the checkpoint is complete,
// pass all uncommitted envelopes of this and earlier checkpoints to the committer, which creates
// their tasks. At the end of the input, do the same with `Flush(true)`. With at-least-once delivery
// there are no envelopes, so `Flush` is enough.
//
// Threading: call a writer from one thread at a time. Its functions may run queued callbacks
// (mailbox.h) on that thread.
// Failure: after an error, close the writer and restart from the last completed checkpoint.

#include <optional>
#include <string>
#include <vector>

#include "sluice/sink/envelope.h"
#include "sluice/sink/record_mapper.h"
#include "sluice/status.h"

namespace sluice::sink {

/// Writes records. CloudTasksSink::OpenWriter opens the writer for the chosen delivery guarantee.
class SinkWriter {
 public:
  virtual ~SinkWriter() = default;
  /// Accepts a record. Wrap the record with CloudTasksSink::Erase, which hides its type. OK does
  /// not mean that the task exists yet. The at-least-once writer blocks while `max_in_flight_tasks`
  /// is reached.
  [[nodiscard]] virtual Status Write(const AnyRecord& record) = 0;
  /// Like Write, for a host that builds its tasks itself, and so needs no mapper. `task` must have
  /// no name, and is emptied. If there is a `key`, its digest becomes the task's id.
  [[nodiscard]] virtual Status WriteTask(const QueueDestination& queue,
                                         google::cloud::tasks::v2::Task& task,
                                         const std::optional<std::string>& key,
                                         const WriteContext& context) = 0;
  /// Processes received responses and sends retries that are due, without blocking. Call it while
  /// there are no records to write.
  [[nodiscard]] virtual Status Poll() { return {}; }
  /// With at-least-once delivery, waits until every record so far has become a task or has been
  /// dealt with by the failed-task handler. With exactly-once delivery, there is nothing to wait
  /// for.
  [[nodiscard]] virtual Status Flush(bool end_of_input) = 0;
  /// Waits until no CreateTask call is in flight or waiting for a retry. This is for
  /// WriterOptions::startup_guard, which holds refused tasks back until one task has been created.
  /// If you can postpone a checkpoint, call Drain before `Flush`. Then skip both `Flush` and the
  /// checkpoint if `held()` is not 0, because the flush would fail.
  [[nodiscard]] virtual Status Drain() { return {}; }
  /// Returns the number of tasks that the service has refused and that WriterOptions::startup_guard
  /// is holding back.
  [[nodiscard]] virtual int held() const { return 0; }
  /// Returns the number of tasks that wait for an earlier task of their key (see order_key.h).
  [[nodiscard]] virtual int waiting_for_key() const { return 0; }
  /// Returns whether so many tasks wait for one key that a flush would be slow. `Write` then
  /// blocks, unless you have set ResultHooks::on_result, in which case you should pause your input.
  [[nodiscard]] virtual bool has_full_line() const { return false; }
  /// Returns the tasks that were built (staged) since the last call. The result is always empty
  /// with at-least-once delivery, where `Flush` has already created the tasks.
  [[nodiscard]] virtual StatusOr<std::vector<Envelope>> PrepareCommit() = 0;
  /// Closes the writer without flushing it, so records written since the last flush may never
  /// become tasks. Closing it again has no effect.
  [[nodiscard]] virtual Status Close() = 0;
};

}  // namespace sluice::sink

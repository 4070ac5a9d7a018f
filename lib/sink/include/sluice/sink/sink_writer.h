// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface of both writers to their host.
//
// At a checkpoint barrier the host calls `Flush(false)` and `PrepareCommit`, and stores the
// returned envelopes in the checkpoint. When the checkpoint is complete, it passes all pending
// envelopes up to it to the committer. At the end of the input it does the same with `Flush(true)`.
// A restart begins at the last completed checkpoint.
//
// Threading: the task thread only. Calls may run callbacks of the mailbox.
// Failure: after an error the host closes the writer and restarts from the last completed
// checkpoint.

#include <vector>

#include "sluice/sink/envelope.h"
#include "sluice/sink/record_mapper.h"
#include "sluice/status.h"

namespace sluice::sink {

/// Writes records. CloudTasksSink::OpenWriter opens the writer for the chosen delivery guarantee.
class SinkWriter {
 public:
  virtual ~SinkWriter() = default;
  [[nodiscard]] virtual Status Write(const AnyRecord& record) = 0;
  /// Processes received responses and sends retries that are due, without blocking. Call it while
  /// there are no records to write.
  [[nodiscard]] virtual Status Poll() { return {}; }
  [[nodiscard]] virtual Status Flush(bool end_of_input) = 0;
  /// Waits until no create is in flight or waiting for a retry. A host that can postpone a
  /// checkpoint calls this first, and skips `Flush` and the checkpoint while tasks are `held`.
  [[nodiscard]] virtual Status Drain() { return {}; }
  /// The number of refused tasks that the startup guard holds (WriterOptions::startup_guard).
  [[nodiscard]] virtual int held() const { return 0; }
  /// Returns the tasks staged since the last call. Always empty with at-least-once delivery, where
  /// `Flush` has already created them.
  [[nodiscard]] virtual StatusOr<std::vector<Envelope>> PrepareCommit() = 0;
  /// Does not flush. Further calls have no effect.
  [[nodiscard]] virtual Status Close() = 0;
};

}  // namespace sluice::sink

// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface of the sink to the host loop: a writer and, with exactly-once delivery, a
// committer. The loop and its checkpoints do not know the content of a batch.
//
// Threading: the thread of the host, except Commit, which runs on another thread concurrently with
// the other functions, one commit at a time.
// Failure: every error ends the run.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "runner/record_source.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::runner {

/// The size of the open batch and its limits, which are 0 if there are no batches.
struct BatchFill {
  std::int64_t tasks = 0;
  std::int64_t bytes = 0;
  std::int64_t tasks_max = 0;
  std::int64_t bytes_max = 0;

  /// Whether the batch has reached 1/`parts` of a limit.
  [[nodiscard]] bool reaches_one_in(std::int64_t parts) const {
    return tasks > 0 && (tasks * parts >= tasks_max || bytes * parts >= bytes_max);
  }
  /// Whether a task of the maximum size would no longer fit.
  [[nodiscard]] bool is_full() const {
    return tasks > 0 && (tasks >= tasks_max || bytes + kOneTaskBytes > bytes_max);
  }

  static constexpr std::int64_t kOneTaskBytes = 100'000 + 256;
};

/// Staged tasks that are committed together.
class Batch {
 public:
  virtual ~Batch() = default;
  /// Serializes the batch for a checkpoint, from which `SinkPort::Decode` restores it. Replaces the
  /// content of `out` and reuses its memory.
  [[nodiscard]] virtual Status Encode(std::string* out) const = 0;
};

/// Writes records and commits batches.
class SinkPort {
 public:
  virtual ~SinkPort() = default;

  virtual Status Write(Record record) = 0;
  /// After a failed `Write`: whether only that record caused the failure, so that the records
  /// before it can still be flushed and committed.
  [[nodiscard]] virtual bool has_refused_record() const = 0;
  /// Processes completed creates and due retries without blocking.
  virtual Status Poll() = 0;
  /// Waits for the creates in flight. Returns whether the startup guard holds refused records; no
  /// checkpoint may cover them, and `Flush` fails.
  virtual StatusOr<bool> DrainAndCheckHeld() { return false; }
  /// Whether this run has created or found a task, which proves that its options work.
  [[nodiscard]] virtual bool has_task() const { return true; }
  /// On return all written records are created as tasks or staged in the batch.
  virtual Status Flush(bool is_end_of_input) = 0;
  /// Not OK after the service refused the task of an earlier record, which ends the run. The tasks
  /// of the other records are still created.
  [[nodiscard]] virtual const Status& refusal() const = 0;
  /// The positions of the refused records since the last call. Call it after Flush.
  virtual std::vector<SourcePosition> TakeRefused() = 0;
  /// The tasks staged since the last call; null if there is nothing to commit.
  virtual StatusOr<std::unique_ptr<Batch>> TakeBatch() = 0;
  virtual StatusOr<std::unique_ptr<Batch>> Decode(std::string_view bytes) = 0;
  /// Creates the tasks of a batch, whose checkpoint must be durable.
  virtual Status Commit(const Batch& batch) = 0;
  /// After a failed `Commit`: whether the startup guard applies, because this was the first batch
  /// of the run and the service refused each of its tasks on the first attempt.
  [[nodiscard]] virtual bool has_refused_batch() const { return false; }
  virtual Status Close() = 0;

  [[nodiscard]] virtual BatchFill fill() const = 0;
};

}  // namespace sluice::runner

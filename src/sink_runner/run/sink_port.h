// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface of the sink to the loop: a writer and, with exactly-once delivery, a
// committer. The loop and its checkpoints do not know the content of a batch.
//
// Threading: the thread of the loop, except Commit, which runs on another thread concurrently with
// the other functions, one commit at a time.
// Failure: the result of each record, and any failure of a writer, goes to the run's state. Every
// returned error ends the run.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "sink_runner/run/run_state.h"
#include "sink_runner/sources/record_source.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::sink_runner {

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

/// Writes records and commits batches. The defaults are for a sink without batches, or without
/// creates in flight.
class SinkPort {
 public:
  /// `state` belongs to the run, and must outlive the port.
  explicit SinkPort(RunState* state) : state_(*state) {}
  virtual ~SinkPort() = default;

  /// Does not block. `number` is from RunState::Open.
  virtual void Write(std::uint64_t number, Record record) = 0;
  /// Sends what is due, and reports results, without blocking.
  virtual void Poll() {}
  /// Returns early once there is something to poll. Requires: no Write since the last Poll.
  virtual void WaitUntil(env::MonotonicTime /*time*/) {}
  /// Whether tasks wait for a Poll, or for the result of an earlier task of their key.
  [[nodiscard]] virtual bool has_unsent() const { return false; }
  /// Whether so many tasks wait for one key that reading more would make a stop slow.
  [[nodiscard]] virtual bool has_full_line() const { return false; }

  [[nodiscard]] virtual BatchFill fill() const { return {}; }
  /// The tasks staged since the last call; null if there is nothing to commit.
  virtual StatusOr<std::unique_ptr<Batch>> TakeBatch() { return nullptr; }
  virtual StatusOr<std::unique_ptr<Batch>> Decode(std::string_view /*bytes*/) {
    return FailedPrecondition(
        "the checkpoint holds tasks of an exactly-once run; continue with exactly-once");
  }
  /// Creates the tasks of a batch, whose checkpoint must be durable.
  virtual Status Commit(const Batch& /*batch*/) { return Internal("this sink has no batches"); }
  /// After a failed `Commit`: whether the startup guard applies, because this was the first batch
  /// of the run and the service refused each of its tasks on the first attempt.
  [[nodiscard]] virtual bool has_refused_batch() const { return false; }

  virtual Status Close() = 0;

 protected:
  [[nodiscard]] RunState& state() { return state_; }

 private:
  RunState& state_;
};

}  // namespace sluice::sink_runner

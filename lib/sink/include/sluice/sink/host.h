// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface between the sink and its host. The host is the program or stream processor that
// runs the sink. The library has no global state, so writers with different hosts are independent.
//
// The sink's headers use these terms from stream processing:
// - A checkpoint is the saved state from which the host resumes after a restart. A barrier is the
//   point between two records at which the host takes a checkpoint.
// - An error "fails the job" if the writer or committer returns it to the host. The host must then
//   close them and restart from the last completed checkpoint.
// - A subtask is one of several instances of the sink that run in parallel.
// - The writer's thread, also called the task thread, is the thread on which the host calls a
//   writer. A committer has such a thread too.
//
// With exactly-once delivery, the writer only builds (stages) the tasks, and the committer creates
// them after a checkpoint has saved them. A host must keep this order:
// 1. At a barrier, call SinkWriter::Flush and then PrepareCommit, which returns a batch of staged
//    tasks, called envelopes (see envelope.h).
// 2. Make the envelopes and the position in the source durable in a checkpoint.
// 3. Call SinkCommitter::Commit for every batch up to that checkpoint, oldest first.
// 4. Only then may the checkpoint be discarded.
//
// After a restart, commit the batches of the restored checkpoint before you write new records.
//
// Threading: a host calls each writer and committer from one thread at a time.

#include <memory>
#include <vector>

#include "sluice/env/clock.h"
#include "sluice/env/monotonic_clock.h"
#include "sluice/env/random.h"
#include "sluice/sink/envelope.h"
#include "sluice/sink/mailbox.h"
#include "sluice/sink/metrics.h"
#include "sluice/status.h"

namespace sluice::sink {

/// The services that a host provides. They must outlive the writers and committers that use them.
struct HostServices {
  /// The queue of callbacks through which the results of calls reach the writer's thread. It is
  /// required. Ownership is shared because calls that complete after a close still post to the
  /// mailbox.
  std::shared_ptr<Mailbox> mailbox;
  /// The group in which metrics are registered. It is required, and each writer and committer needs
  /// its own.
  MetricGroup* metrics = nullptr;
  /// The wall clock, or null to use the system's.
  const env::Clock* wall_clock = nullptr;
  /// The monotonic clock, or null to use the system's.
  const env::MonotonicClock* monotonic_clock = nullptr;
  /// The source of random numbers, or null to give each writer and committer its own SystemRandom.
  env::Random* random = nullptr;
  int subtask_index = 0;
};

/// Returns INVALID_ARGUMENT, with the name of the field, if a required service is missing.
[[nodiscard]] inline Status CheckHost(const HostServices& host) {
  if (host.mailbox == nullptr) return InvalidArgument("HostServices.mailbox must not be null");
  if (host.metrics == nullptr) return InvalidArgument("HostServices.metrics must not be null");
  return {};
}

/// An envelope that the host passes to SinkCommitter::Commit. The host implements this interface,
/// unless it uses the helpers in staged/committable_collector.h.
class CommitRequest {
 public:
  virtual ~CommitRequest() = default;
  [[nodiscard]] virtual const Envelope& envelope() const = 0;
  /// Called by the committer if the task already existed. Without this call, the request counts as
  /// newly committed.
  virtual void SignalAlreadyCommitted() = 0;
};

/// Creates the staged tasks of completed checkpoints.
class SinkCommitter {
 public:
  virtual ~SinkCommitter() = default;
  /// Creates the task of each request, and blocks until it is done. OK means that every task was
  /// created, already existed, or had expired and was dealt with by the ExpiredEnvelopePolicy.
  /// After an error, the host must fail the job and commit the same envelopes again after the
  /// restart.
  [[nodiscard]] virtual Status Commit(const std::vector<CommitRequest*>& requests) = 0;
  [[nodiscard]] virtual Status Close() = 0;
};

}  // namespace sluice::sink

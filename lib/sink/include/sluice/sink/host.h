// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface between the sink and its host, the stream processor or program that runs it. The
// library has no global state: writers with different hosts are independent.
//
// For exactly-once delivery a host keeps this order:
//  1. At a barrier it calls SinkWriter::Flush and PrepareCommit.
//  2. It makes the envelopes and the source position durable in a checkpoint.
//  3. It calls `SinkCommitter::Commit` for every batch up to that checkpoint, oldest first.
//  4. Only then may it discard the checkpoint.
// After a restart it commits the batches of the restored checkpoint before it writes new records.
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
/// The mailbox is shared because calls that complete after a close still post to it.
struct HostServices {
  std::shared_ptr<Mailbox> mailbox;        // required
  MetricGroup* metrics = nullptr;          // required; exclusive to this writer or committer
  const env::Clock* wall_clock = nullptr;  // null: the system's
  const env::MonotonicClock* monotonic_clock = nullptr;  // null: the system's
  env::Random* random = nullptr;  // null: a SystemRandom for each writer and committer
  int subtask_index = 0;
};

/// Errors: INVALID_ARGUMENT with the name of a required service that is missing.
[[nodiscard]] inline Status CheckHost(const HostServices& host) {
  if (host.mailbox == nullptr) return InvalidArgument("HostServices.mailbox must not be null");
  if (host.metrics == nullptr) return InvalidArgument("HostServices.metrics must not be null");
  return {};
}

/// An envelope that is being committed.
class CommitRequest {
 public:
  virtual ~CommitRequest() = default;
  [[nodiscard]] virtual const Envelope& envelope() const = 0;
  /// Reports that the task already existed. Otherwise the request counts as newly committed.
  virtual void SignalAlreadyCommitted() = 0;
};

/// Creates the staged tasks of completed checkpoints.
class SinkCommitter {
 public:
  virtual ~SinkCommitter() = default;
  /// OK guarantees that every request is settled. After an error the host fails the job and commits
  /// the same envelopes again after the restart.
  [[nodiscard]] virtual Status Commit(const std::vector<CommitRequest*>& requests) = 0;
  [[nodiscard]] virtual Status Close() = 0;
};

}  // namespace sluice::sink

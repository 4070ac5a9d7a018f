// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interface through which a lane does I/O. The engine's threads implement it, and so do the
// simulator and tests.

#include <optional>

#include "core/jobs/job.h"
#include "core/messages/effects.h"
#include "core/tasks/effects.h"
#include "engine/ledger/message_reads.h"
#include "engine/ledger/reads.h"
#include "engine/records/frame.h"
#include "journal/member_options.h"
#include "log/log.h"

namespace sluice::engine {

/// All methods except Commit return at once. The host reports each result later by calling a method
/// of the lane, on the lane's thread.
class LaneHost {
 public:
  virtual ~LaneHost() = default;
  /// Appends the frame to the log, syncs it, and applies it to the store. The host then calls
  /// Lane::OnCommitted, and later Lane::OnApplied. This is the only method that may wait for the
  /// disk.
  virtual void Commit(Frame frame) = 0;
  /// Starts a read from disk. The host passes the result to Lane::OnRead.
  virtual void Read(ReadRequest request) = 0;
  /// Sends an attempt. The record of its start is durable by now. The host passes the outcome to
  /// Lane::OnAttemptFinished.
  virtual void StartAttempt(core::StartAttempt attempt) = 0;
  /// Aborts the queue's attempts in flight. The host still reports an outcome for each of them.
  virtual void CancelAttempts(const QueueName& /*queue*/) {}
  /// Sends a push. Whatever was recorded about the message's lease is durable by now. The host
  /// passes the outcome to Lane::OnPushFinished.
  virtual void StartPush(core::StartPush push) = 0;
  /// Returns false while another node may have taken over. Nothing leaves the lane meanwhile, not
  /// even the reply to a read, and no lease of a message expires. The host calls Lane::FinishRound
  /// when the node is sure of its ownership again. `passed` is a monotonic time (see
  /// env::ClockReading).
  [[nodiscard]] virtual bool HasLease(Duration /*passed*/) const { return true; }
  /// The newest data format that every node of the cluster can read, and that the lane may
  /// therefore write. It is at least kFormatOldestWritten, and can rise while the lane runs. A
  /// single server has no such limit.
  [[nodiscard]] virtual std::optional<std::uint32_t> cluster_format() const { return std::nullopt; }

  // The remaining methods notify the operator. The engine's behavior does not depend on them.
  virtual void OnUnreadDeadLetters(const core::UnreadDeadLetters& /*letters*/) {}
  virtual void OnUnreadableMessages(const UnreadableMessages& /*messages*/) {}
  virtual void OnSubscriptionExpired(const core::SubscriptionExpired& /*expired*/) {}
  virtual void OnTaskGaveUp(const core::TaskGaveUp& /*task*/) {}
  virtual void OnQueueWarning(const core::QueueWarning& /*warning*/) {}
  virtual void OnKeyHealthChanged(const core::QueueEvent& /*event*/) {}
  virtual void OnJobWarning(const core::JobWarning& /*warning*/) {}
  virtual void OnPushFailed(const core::FailedPush& /*push*/) {}
  virtual void OnWorkRemoved(const core::Removal& /*removal*/) {}
};

}  // namespace sluice::engine

// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a lane needs from its host: the engine's threads, the simulator or a test.

#include "core/jobs/job.h"
#include "core/messages/effects.h"
#include "core/tasks/effects.h"
#include "engine/ledger/message_reads.h"
#include "engine/ledger/reads.h"
#include "engine/records/frame.h"
#include "journal/member_options.h"
#include "log/log.h"

namespace sluice::engine {

/// Calls return at once. Results come back later as calls of the lane, on its thread.
class LaneHost {
 public:
  virtual ~LaneHost() = default;
  /// Append, sync, then apply to the store. Results: OnCommitted, then OnApplied. This call alone
  /// may wait for the disk.
  virtual void Commit(Frame frame) = 0;
  /// Result: OnRead.
  virtual void Read(ReadRequest request) = 0;
  /// The start of the attempt is durable. Result: OnAttemptFinished.
  virtual void StartAttempt(core::StartAttempt attempt) = 0;
  /// Ends the open attempts of the queue early. Each still has its result.
  virtual void CancelAttempts(const QueueName& /*queue*/) {}
  /// The lease of the message is durable as far as it is recorded. Result: OnPushFinished.
  virtual void StartPush(core::StartPush push) = 0;
  /// False while another node may have taken over: nothing leaves the lane, not even the reply to a
  /// read, and the time does not count against the leases of messages. The host starts a round when
  /// it becomes true again. `passed`: as in env::ClockReading.
  [[nodiscard]] virtual bool HasLease(Duration /*passed*/) const { return true; }
  /// The newest cluster format that the lane may write. It can rise while the lane runs.
  [[nodiscard]] virtual std::uint32_t format() const { return journal::kFormatNewest; }

  // Notifications for the operator; nothing depends on them.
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

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends task attempts and reports their outcomes. The core decides when an attempt is due, whether
// its outcome is a success and when to retry.
//
// An attempt that Stop interrupts has no outcome. It is not reported as a failed connection,
// because the target did not cause the interruption. The attempt's start is already durable, so it
// stays recorded as "sent, no response", and the task is due again after the restart.
//
// Deadlines run in real time, even if the server uses a simulated clock (`--virtual-time`).
//
// Threading: any thread may call the methods. `finished` runs on a thread of the dispatcher, never
// within Start.
// Ownership: the dispatcher keeps an attempt's body until it has reported the outcome.

#include <memory>

#include "core/tasks/effects.h"
#include "core/tasks/types.h"
#include "dispatch/cancellations.h"
#include "dispatch/http_client.h"
#include "dispatch/stats.h"
#include "dispatch/target.h"
#include "dispatch/token_exchange.h"
#include "engine/engine.h"
#include "sluice/time.h"

namespace sluice::dispatch {

class TaskDispatcher final : public engine::Dispatcher {
 public:
  /// `tokens` provides bearer tokens (token_exchange.h). Without a token source, attempts that need
  /// a token fail. `tokens.source` and `tokens.worker` must outlive this object, and the worker's
  /// jobs must end before this object is destroyed.
  explicit TaskDispatcher(const HttpClient::Options& options, TargetOptions targets = {},
                          DispatchTokens tokens = {});
  /// Calls Stop without a grace period.
  ~TaskDispatcher() override;

  /// After Stop, attempts are dropped without an outcome.
  void Start(core::StartAttempt attempt, Finished finished) override;
  void Cancel(const QueueName& queue) override;

  /// Waits at most `grace` for the open attempts, then interrupts any that are still open. The call
  /// blocks, and must not be made from `finished`.
  void Stop(Duration grace);

  [[nodiscard]] DispatchStats stats() const;

 private:
  class Attempt;

  const TargetOptions targets_;
  const DispatchTokens tokens_;
  DispatchRecorder recorder_;
  Cancellations cancellations_;
  /// This member must be declared last, because its threads use the members above.
  HttpClient client_;
};

}  // namespace sluice::dispatch

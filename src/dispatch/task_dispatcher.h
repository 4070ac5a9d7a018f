// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends task attempts and reports their outcomes. The core decides when an attempt is due, whether
// its outcome is a success and when to retry.
//
// An attempt that Stop interrupts has no outcome. Its start is already durable, so the log keeps
// "sent, no response", and the task is due again after the restart. Reporting a failed connection
// would record a failure that the target did not cause.
//
// Deadlines run in real time, also when the server's clock is virtual.
//
// Threading: every method from any thread. `finished` runs on a thread of the dispatcher, never
// within Start. Ownership: keeps an attempt's body until the outcome is reported.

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
  /// Without a token source, attempts that need a token fail. Source and worker must outlive this
  /// object, and the worker's jobs must end before it.
  explicit TaskDispatcher(const HttpClient::Options& options, TargetOptions targets = {},
                          DispatchTokens tokens = {});
  /// Calls Stop without a grace period.
  ~TaskDispatcher() override;

  /// After Stop, attempts are dropped without an outcome.
  void Start(core::StartAttempt attempt, Finished finished) override;
  void Cancel(const QueueName& queue) override;

  /// Waits at most `grace` for open attempts, then interrupts the rest. Blocks; must not be called
  /// from `finished`.
  void Stop(Duration grace);

  [[nodiscard]] DispatchStats stats() const;

 private:
  class Attempt;

  const TargetOptions targets_;
  const DispatchTokens tokens_;
  DispatchRecorder recorder_;
  Cancellations cancellations_;
  HttpClient client_;  // last: its threads use the members above
};

}  // namespace sluice::dispatch

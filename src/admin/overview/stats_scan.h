// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the statistics of all queues or of all subscriptions. A scan runs in steps, so that the
// lane (the engine's thread) can serve other commands in between. A StatsScan runs only one scan at
// a time, however many callers it has. Callers that arrive during a scan share the next scan.
//
// Threading: any thread may call Run. Callbacks run on the worker (a shared thread pool).
// Ownership: the engine, the worker and the StatsScan must outlive the callbacks.
// Failure: the callbacks receive the status of the command that failed.

#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "admin/steps.h"
#include "engine/engine.h"
#include "env/executor.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::admin {

/// The number of queues or subscriptions that one command reads. Reading that many takes the lane
/// about half a millisecond.
inline constexpr std::size_t kStatsPerStep = 500;

/// `Row` is engine::NamedStats or core::SubscriptionStats.
template <typename Row>
class StatsScan {
 public:
  /// The result of a scan, sorted by name. All callers of that scan share the same vector.
  using Rows = std::shared_ptr<const std::vector<Row>>;
  using Done = std::function<void(const StatusOr<Rows>&)>;

  StatsScan(engine::Engine& engine, env::Executor& worker) : engine_(engine), worker_(worker) {}

  /// Passes the statistics to `done`. They reflect everything that completed before this call.
  void Run(Done done);
  /// The same as a step of a call.
  Steps::Step<StatusOr<Rows>> Read(Steps& steps) {
    return {steps, std::bind_front(&StatsScan::Run, this)};
  }

 private:
  void Begin();
  void Step();
  void OnReply(engine::Reply reply);
  void Finish(const Status& status);

  engine::Engine& engine_;
  env::Executor& worker_;
  env::Mutex mutex_;
  std::vector<Done> waiting_ ABSL_GUARDED_BY(mutex_);  // The callers that wait for the next scan.
  bool is_running_ ABSL_GUARDED_BY(mutex_) = false;
  // The state of the running scan. It needs no lock, because the steps of a scan never overlap.
  std::vector<Done> served_;
  std::vector<Row> rows_;
};

extern template class StatsScan<engine::NamedStats>;
extern template class StatsScan<core::SubscriptionStats>;

}  // namespace sluice::admin

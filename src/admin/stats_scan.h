// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the statistics of all queues or of all subscriptions for a page. The lane serves other
// commands between its steps, and there is one scan at a time, however many callers there are:
// those that arrive during a scan share the next.
//
// Threading: any thread; callbacks run on the worker. Ownership: engine and worker outlive the
// callbacks, and so does this. Failure: the status of the command that failed.

#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "engine/engine.h"
#include "env/executor.h"
#include "sluice/env/mutex.h"
#include "sluice/status.h"

namespace sluice::admin {

/// Queues or subscriptions in one command. That many take the lane about half a millisecond.
inline constexpr std::size_t kStatsPerStep = 500;

/// `Row` is engine::NamedStats or core::SubscriptionStats.
template <typename Row>
class StatsScan {
 public:
  /// In name order; shared between callers.
  using Rows = std::shared_ptr<const std::vector<Row>>;
  using Done = std::function<void(const StatusOr<Rows>&)>;

  StatsScan(engine::Engine& engine, env::Executor& worker) : engine_(engine), worker_(worker) {}

  /// The statistics include everything that completed before this call.
  void Run(Done done);

 private:
  void Begin();
  void Step();
  void OnReply(engine::Reply reply);
  void Finish(const Status& status);

  engine::Engine& engine_;
  env::Executor& worker_;
  env::Mutex mutex_;
  std::vector<Done> waiting_ ABSL_GUARDED_BY(mutex_);  // for the next scan
  bool is_running_ ABSL_GUARDED_BY(mutex_) = false;
  // State of the running scan, whose steps never overlap.
  std::vector<Done> served_;
  std::vector<Row> rows_;
};

extern template class StatsScan<engine::NamedStats>;
extern template class StatsScan<core::SubscriptionStats>;

}  // namespace sluice::admin

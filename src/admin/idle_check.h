// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds out whether queues and subscriptions were all idle at one moment.
//
// Work moves between them: the handler of a task publishes, that of a message creates a task. So
// the queues are read in one command, between two readings of the subscriptions. A subscription
// that was idle at the first and has the same counts at the second was idle in between. Jobs
// are read before and after the queues, and are busy from when a run is due until it ends.
//
// Threading: any thread; `done` runs on the worker. Ownership: engine and worker outlive the
// callbacks, and so does the checker. Failure: NOT_FOUND for a name; errors of the engine.

#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "admin/explain/response.h"
#include "admin/stats_scan.h"
#include "base/message_names.h"
#include "base/names.h"
#include "engine/engine.h"
#include "env/executor.h"
#include "responses/overview.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::admin {

inline constexpr Duration kIdleTimeoutDefault = absl::Seconds(30);
inline constexpr Duration kIdleTimeoutMax = absl::Hours(1);
/// Queues in a report, and subscriptions.
inline constexpr std::size_t kBusyListedMax = 100;

/// The request of POST /admin/v1/wait.
struct IdleQuery {
  /// Errors: INVALID_ARGUMENT.
  static StatusOr<IdleQuery> Parse(std::string_view body);

  /// Otherwise the query is about all queues and subscriptions of the project.
  [[nodiscard]] bool has_names() const { return !queues.empty() || !subscriptions.empty(); }

  std::set<QueueName> queues;
  std::set<SubscriptionName> subscriptions;
  std::string project;  // empty: all
  bool ignores_scheduled = false;
  Duration timeout = kIdleTimeoutDefault;
  ResponseAccess responses = ResponseAccess::kDenied;
};

class IdleChecker {
 public:
  using Done = std::function<void(const StatusOr<responses::IdleReport>&)>;

  IdleChecker(engine::Engine& engine, env::Executor& worker) : engine_(engine), worker_(worker) {}

  /// Without `lists_busy`, stops at the first sign of work and leaves the lists empty.
  void Check(std::shared_ptr<const IdleQuery> query, bool lists_busy, Done done);

 private:
  class Run;

  engine::Engine& engine_;
  env::Executor& worker_;
  StatsScan<core::SubscriptionStats> subscriptions_{engine_, worker_};
};

}  // namespace sluice::admin

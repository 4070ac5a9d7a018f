// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds out whether queues and subscriptions were all idle at one moment.
//
// Work can move between queues and subscriptions: the handler of a task may publish a message, and
// the handler of a message may create a task. The check therefore reads the subscriptions, then all
// queues in a single command, and then the subscriptions again. If a subscription was idle at the
// first reading and has the same counts at the second, it was also idle in between, when the queues
// were read. Jobs are read before and after the queues. A job counts as busy from the moment when a
// run becomes due until that run ends.
//
// Threading: any thread may start a check. `done` runs on the worker (a shared thread pool).
// Ownership: the engine, the worker and the checker must outlive the callbacks.
// Failure: `done` receives NOT_FOUND if a named queue or subscription does not exist, or if the
// named project has nothing to check. It also receives the engine's errors.

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "admin/explain/message_details.h"
#include "admin/explain/response.h"
#include "admin/overview/stats_scan.h"
#include "base/message_names.h"
#include "base/names.h"
#include "engine/engine.h"
#include "env/executor.h"
#include "responses/overview.h"
#include "responses/requests.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::admin {

inline constexpr Duration kIdleTimeoutDefault = absl::Seconds(30);
inline constexpr Duration kIdleTimeoutMax = absl::Hours(1);
/// The maximum number of busy queues that a report lists. The same limit applies separately to busy
/// subscriptions.
inline constexpr std::size_t kBusyListedMax = 100;

/// Parses the field `timeout` of a request. Errors: INVALID_ARGUMENT.
StatusOr<Duration> ParseIdleTimeout(const std::optional<std::string>& text);

/// A parsed request to POST /admin/v1/wait.
struct IdleQuery {
  /// Errors: INVALID_ARGUMENT.
  static StatusOr<IdleQuery> Parse(std::string_view body);
  static StatusOr<IdleQuery> FromFields(const requests::WaitUntilIdle& fields);

  /// Whether the query names specific queues or subscriptions. If not, it covers all queues,
  /// subscriptions and jobs of `project`.
  [[nodiscard]] bool has_names() const { return !queues.empty() || !subscriptions.empty(); }

  std::set<QueueName> queues;
  std::set<SubscriptionName> subscriptions;
  std::string project;  // Empty means all projects.
  bool ignores_scheduled = false;
  Duration timeout = kIdleTimeoutDefault;
  ResponseAccess responses = ResponseAccess::kDenied;  // of queues
  MessageAccess subscription_access;
};

class IdleChecker {
 public:
  using Done = std::function<void(const StatusOr<responses::IdleReport>&)>;

  IdleChecker(engine::Engine& engine, env::Executor& worker, bool is_time_virtual)
      : engine_(engine), worker_(worker), is_time_virtual_(is_time_virtual) {}

  /// Checks once, and passes the report to `done`. If `lists_busy` is false, the check stops at the
  /// first sign of work and leaves the report's lists empty.
  void Check(std::shared_ptr<const IdleQuery> query, bool lists_busy, Done done);

 private:
  class Run;

  engine::Engine& engine_;
  env::Executor& worker_;
  const bool is_time_virtual_;
  StatsScan<core::SubscriptionStats> subscriptions_{engine_, worker_};
};

}  // namespace sluice::admin

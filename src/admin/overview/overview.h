// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements POST /admin/v1/overview, which lists queues or subscriptions with their statistics and
// the reasons why they are waiting. It returns one page at a time, in the requested order.
//
// A request reads the in-memory statistics of all queues or all subscriptions (see stats_scan.h),
// but builds explanations only for the rows on its page.
//
// Threading: any thread may call the methods. `respond` runs on the worker (a shared thread pool).
// If the request is invalid, `respond` runs immediately on the calling thread.
// Ownership: the engine, the worker and the Overview must stay alive until all responses are sent.
// Failure: errors are sent to the client as JSON responses.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "admin/explain/message_details.h"
#include "admin/explain/response.h"
#include "admin/json_response.h"
#include "admin/overview/stats_scan.h"
#include "admin/text_filter.h"
#include "telemetry/removal_log.h"

namespace sluice::admin {

inline constexpr std::size_t kOverviewPageDefault = 50;
inline constexpr std::size_t kOverviewPageMax = 500;

struct OverviewRequest {
  enum class Kind : std::uint8_t { kQueues, kSubscriptions };
  enum class Order : std::uint8_t { kName, kBacklog, kOldest, kRate, kDeadLetters, kStatus };

  Kind kind = Kind::kQueues;
  Order order = Order::kName;
  std::string project;            // Empty means all projects.
  TextFilter filter;              // Matched against the id of the queue or subscription.
  bool has_dead_letters = false;  // Whether to list only resources that hold dead letters.
  std::size_t page_size = kOverviewPageDefault;
  std::size_t offset = 0;       // The number of rows on earlier pages.
  bool allows_partial = false;  // Whether the response may omit shards that are down.
  /// Whether each row includes the fields `rank` and `position`, which say where the row belongs in
  /// the requested order. They are needed to merge the pages of several shards.
  bool has_ranks = false;
  ResponseAccess responses = ResponseAccess::kDenied;  // of queues
  MessageAccess subscription_access;

  /// Errors: INVALID_ARGUMENT.
  static StatusOr<OverviewRequest> Parse(std::string_view body);
  static StatusOr<OverviewRequest> FromFields(const requests::GetOverview& fields);
};

class Overview {
 public:
  Overview(engine::Engine& engine, env::Executor& worker,
           const telemetry::RemovalLog* removals = nullptr)
      : engine_(engine),
        worker_(worker),
        removals_(removals),
        queues_(engine, worker),
        subscriptions_(engine, worker) {}

  void Show(std::string_view body, const Respond& respond,
            ResponseAccess responses = ResponseAccess::kDenied,
            MessageAccess subscription_access = {}, bool has_ranks = false);
  /// Passes to `done` the ids of all projects that have queues, subscriptions, topics or jobs.
  /// `done` runs on the worker.
  void ListProjects(const std::function<void(const StatusOr<std::set<std::string>>&)>& done);

 private:
  void ShowQueues(const OverviewRequest& request, const std::vector<engine::NamedStats>& rows,
                  const Respond& respond);
  /// With `may_peek`, it reads the oldest message of some backlogs that may hold dead letters.
  void ScanSubscriptions(const OverviewRequest& request, bool may_peek, const Respond& respond);
  void ShowSubscriptions(const OverviewRequest& request,
                         const std::vector<core::SubscriptionStats>& rows, const Respond& respond);

  engine::Engine& engine_;
  env::Executor& worker_;
  const telemetry::RemovalLog* const removals_;
  StatsScan<engine::NamedStats> queues_;
  StatsScan<core::SubscriptionStats> subscriptions_;
};

}  // namespace sluice::admin

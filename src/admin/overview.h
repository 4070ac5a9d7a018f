// SPDX-License-Identifier: Apache-2.0
#pragma once

// POST /admin/v1/overview: queues or subscriptions with their statistics and what each waits for,
// one page at a time in the requested order.
//
// A request reads the statistics of all (stats_scan.h), which are in memory, and explains only the
// rows of its page.
//
// Threading: any thread; `respond` runs on the worker, or at once for an invalid request.
// Ownership: engine and worker outlive the responses, and so does this. Failure: errors are JSON
// responses.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "admin/explain/response.h"
#include "admin/json_response.h"
#include "admin/stats_scan.h"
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
  std::string project;            // empty: all
  TextFilter filter;              // of the id
  bool has_dead_letters = false;  // only those that hold some
  std::size_t page_size = kOverviewPageDefault;
  std::size_t offset = 0;       // rows on earlier pages
  bool allows_partial = false;  // the response may lack shards that are down
  bool has_ranks = false;       // each row has its `rank` and `position`, for merging
  ResponseAccess responses = ResponseAccess::kDenied;

  /// Errors: INVALID_ARGUMENT.
  static StatusOr<OverviewRequest> Parse(std::string_view body);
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
            ResponseAccess responses = ResponseAccess::kDenied, bool has_ranks = false);
  /// The ids of the projects that have queues or subscriptions. `done` runs on the worker.
  void ListProjects(const std::function<void(const StatusOr<std::set<std::string>>&)>& done);

 private:
  void ShowQueues(const OverviewRequest& request, const std::vector<engine::NamedStats>& rows,
                  const Respond& respond);
  void ShowSubscriptions(const OverviewRequest& request,
                         const std::vector<core::SubscriptionStats>& rows, const Respond& respond);

  engine::Engine& engine_;
  env::Executor& worker_;
  const telemetry::RemovalLog* const removals_;
  StatsScan<engine::NamedStats> queues_;
  StatsScan<core::SubscriptionStats> subscriptions_;
};

}  // namespace sluice::admin

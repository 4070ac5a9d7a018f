// SPDX-License-Identifier: Apache-2.0
#pragma once

// Implements POST /admin/v1/overview, which lists queues or subscriptions with their statistics and
// the reasons why they are waiting. It returns one page at a time, in the requested order.
//
// A request reads the in-memory statistics of all queues or all subscriptions (see stats_scan.h),
// but builds explanations only for the rows on its page.
//
// Threading, ownership and failure: the rules in steps.h apply. The Overview must outlive its
// calls.

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "admin/explain/message_details.h"
#include "admin/explain/response.h"
#include "admin/overview/stats_scan.h"
#include "admin/steps.h"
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
        removals_(removals),
        queues_(engine, worker),
        subscriptions_(engine, worker) {}

  AsyncResponse Show(Steps& steps, std::string_view body,
                     ResponseAccess responses = ResponseAccess::kDenied,
                     MessageAccess subscription_access = {}, bool has_ranks = false);
  /// Returns the ids of all projects that have queues, subscriptions, topics or jobs.
  AsyncOr<std::set<std::string>> ListProjects(Steps& steps);

 private:
  AsyncResponse ShowQueues(Steps& steps, const OverviewRequest& request,
                           const std::vector<engine::NamedStats>& rows);
  AsyncResponse ShowSubscriptions(Steps& steps, const OverviewRequest& request,
                                  const std::vector<core::SubscriptionStats>& rows);

  engine::Engine& engine_;
  const telemetry::RemovalLog* const removals_;
  StatsScan<engine::NamedStats> queues_;
  StatsScan<core::SubscriptionStats> subscriptions_;
};

}  // namespace sluice::admin

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Merges the responses of several shards to one call of the admin API.
//
// Pure functions; any thread. Each requires at least one body.

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "admin/shard_calls.h"
#include "responses/jobs.h"
#include "responses/overview.h"
#include "sluice/status.h"

namespace sluice::admin {

/// The page token of a merged overview: the rows that each shard has had on earlier pages.
using ShardOffsets = std::map<std::string, std::size_t>;
/// Errors: INVALID_ARGUMENT.
StatusOr<ShardOffsets> ParseShardOffsets(std::string_view token);

/// The pages have ranks (OverviewRequest::has_ranks), and begin at `offsets`.
[[nodiscard]] responses::QueueOverview MergeOverviews(
    const ByShard<responses::QueueOverview>& pages, std::size_t page_size,
    const ShardOffsets& offsets);
[[nodiscard]] responses::SubscriptionOverview MergeOverviews(
    const ByShard<responses::SubscriptionOverview>& pages, std::size_t page_size,
    const ShardOffsets& offsets);
[[nodiscard]] responses::Caller MergeCallers(const ByShard<responses::Caller>& callers);
/// Adds the series, aligned at their ends, in the longest step of any shard.
[[nodiscard]] responses::ServerHistory MergeHistories(
    const ByShard<responses::ServerHistory>& histories);
[[nodiscard]] responses::IdleReport MergeIdleReports(const ByShard<responses::IdleReport>& reports);

[[nodiscard]] responses::FoundTasks MergeFoundTasks(const ByShard<responses::FoundTasks>& found);

[[nodiscard]] responses::Nodes MergeNodes(const ByShard<responses::Nodes>& nodes);
[[nodiscard]] responses::JobPage MergeJobPages(const ByShard<responses::JobPage>& pages);

}  // namespace sluice::admin

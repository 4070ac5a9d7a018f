// SPDX-License-Identifier: Apache-2.0
#pragma once

// Merges the responses of several shards to one call of the admin API.
//
// Threading: the functions are pure, so any thread may call them.
// Requires: each Merge function is given the response of at least one shard.

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "admin/shards/shard_calls.h"
#include "responses/jobs.h"
#include "responses/overview.h"
#include "sluice/status.h"

namespace sluice::admin {

/// The content of a merged overview's page token: for each shard, how many of its rows appeared on
/// earlier pages.
using ShardOffsets = std::map<std::string, std::size_t>;
/// Errors: INVALID_ARGUMENT.
StatusOr<ShardOffsets> ParseShardOffsets(std::string_view token);

/// Merges one page from each shard into a page of at most `page_size` rows.
/// Requires: each row says where it belongs in the requested order (see
/// OverviewRequest::has_ranks), and each shard's page begins at its entry in `offsets`.
[[nodiscard]] responses::QueueOverview MergeOverviews(
    const ByShard<responses::QueueOverview>& pages, std::size_t page_size,
    const ShardOffsets& offsets);
[[nodiscard]] responses::SubscriptionOverview MergeOverviews(
    const ByShard<responses::SubscriptionOverview>& pages, std::size_t page_size,
    const ShardOffsets& offsets);
[[nodiscard]] responses::Caller MergeCallers(const ByShard<responses::Caller>& callers);
/// Adds up the metrics charts of all shards, aligned at their most recent points. The time between
/// two points of the result is the longest that any shard uses.
[[nodiscard]] responses::ServerHistory MergeHistories(
    const ByShard<responses::ServerHistory>& histories);
[[nodiscard]] responses::IdleReport MergeIdleReports(const ByShard<responses::IdleReport>& reports);

[[nodiscard]] responses::FoundTasks MergeFoundTasks(const ByShard<responses::FoundTasks>& found);

[[nodiscard]] responses::Nodes MergeNodes(const ByShard<responses::Nodes>& nodes);
[[nodiscard]] responses::JobPage MergeJobPages(const ByShard<responses::JobPage>& pages);

}  // namespace sluice::admin

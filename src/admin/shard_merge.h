// SPDX-License-Identifier: Apache-2.0
#pragma once

// Merges the responses of several shards to one call of the admin API.
//
// Pure functions; any thread. Each requires at least one body.

#include <cstddef>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "admin/shard_calls.h"
#include "sluice/status.h"

namespace sluice::admin {

/// The page token of a merged overview: the rows that each shard has had on earlier pages.
using ShardOffsets = std::map<std::string, std::size_t>;
/// Errors: INVALID_ARGUMENT.
StatusOr<ShardOffsets> ParseShardOffsets(std::string_view token);

/// `responses` are pages with ranks (OverviewRequest::has_ranks) that begin at `offsets`. `kind` is
/// the member with the rows.
[[nodiscard]] nlohmann::json MergeOverviews(const ShardResponses& responses,
                                            const std::string& kind, std::size_t page_size,
                                            ShardOffsets offsets);
[[nodiscard]] nlohmann::json MergeCallers(const ShardResponses& responses);
/// Adds the series, aligned at their ends, in the longest step of any shard.
[[nodiscard]] nlohmann::json MergeHistories(const ShardResponses& responses);
[[nodiscard]] nlohmann::json MergeIdleReports(const ShardResponses& responses);

}  // namespace sluice::admin

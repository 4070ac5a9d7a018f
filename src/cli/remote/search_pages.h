// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the pages of a text search, for `tasks find --queue` and `tasks history --search`. The
// server decides what matches and in which order.
//
// Threading: blocks the calling thread. Failure: as CallAdmin.

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "admin/tasks/task_list.h"
#include "cli/remote/admin_listing.h"
#include "responses/tasks.h"

namespace sluice::cli {

/// A command stops after this many calls, which read several million tasks.
inline constexpr int kSearchCallsMax = 100;

struct SearchResult {
  std::uint64_t match_count = 0;
  responses::SearchExtent extent;
  std::optional<std::string> next_page_token;

  /// Says how far the search has looked, and how to continue it.
  [[nodiscard]] std::string Summary() const {
    if (!next_page_token) return extent.summary;
    return fmt::format("{} To continue, repeat the command with --page-token {}", extent.summary,
                       *next_page_token);
  }
};

/// Calls `each` for up to `limit` matching tasks.
template <typename Page, typename Request, typename Visit>
StatusOr<SearchResult> ReadSearchPages(const std::string& server, std::string_view method,
                                       Request request, std::uint64_t limit, const Visit& each) {
  SearchResult result;
  for (int calls = 0; calls < kSearchCallsMax && result.match_count < limit; ++calls) {
    request.page_size = static_cast<std::int64_t>(
        std::min<std::uint64_t>(limit - result.match_count, admin::kTaskPageMax));
    SLUICE_ASSIGN_OR_RETURN(const Page page, PostAdmin<Page>(server, method, request));
    std::ranges::for_each(page.tasks, each);
    result.match_count += page.tasks.size();
    const std::optional<responses::SearchExtent> extent = page.searched;
    result.extent = extent.value_or(responses::SearchExtent{});
    result.next_page_token = page.next_page_token;
    if (!page.next_page_token) break;
    request.page_token = page.next_page_token;
  }
  return result;
}

}  // namespace sluice::cli

// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tracks the progress of a text search in a queue, which takes several calls. The server keeps
// nothing between these calls. Instead, the page token contains the whole progress, so it stays
// valid after a restart or a failover.
//
// Threading: these are plain values, which any thread may use.

#include <cstdint>
#include <string>
#include <string_view>

#include "responses/tasks.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::admin {

/// The places where a search looks for tasks, in the order in which a task passes through them. A
/// search follows that order, so it does not miss a task that ends in the meantime.
enum class SearchPlace : std::uint8_t { kWaiting, kDeadLetters, kHistory, kEnd };

/// The task at which a search continues.
struct SearchPosition {
  SearchPlace place = SearchPlace::kWaiting;
  /// A task's sequence number, or the number of an entry in the history. Zero is the start of the
  /// place.
  std::uint64_t number = 0;
  /// The creation time of the task at this position if it is waiting, and otherwise the time at
  /// which it ended.
  Time time = absl::UnixEpoch();

  /// Returns the start of the following place.
  [[nodiscard]] SearchPosition NextPlace() const {
    return {static_cast<SearchPlace>(static_cast<int>(place) + 1)};
  }
};

/// The state of a search. A search returns exact matches before partial matches (search_text.h
/// defines both). It cannot look up the exact matches, because `webhook-id` headers have no index,
/// so it makes two passes over the tasks. The first returns the exact matches, and notes where the
/// first partial match is. The second begins there and returns the partial matches, so it costs
/// nothing if there are none.
struct SearchProgress {
  bool is_first_pass = true;
  SearchPosition next;
  SearchPosition first_partial_match = {SearchPlace::kEnd};
  /// The number of history entries in the first pass whose URL and body could not be searched,
  /// because the history did not keep the task's request.
  std::uint64_t without_request = 0;

  [[nodiscard]] bool is_done() const { return next.place == SearchPlace::kEnd; }
  [[nodiscard]] bool has_seen_partial_match() const {
    return first_partial_match.place != SearchPlace::kEnd;
  }

  [[nodiscard]] std::string ToToken() const;
  /// An empty token is the start of a search. Errors: INVALID_ARGUMENT.
  static StatusOr<SearchProgress> FromToken(std::string_view token);
};

/// What a search looks at.
struct SearchScope {
  bool is_history_only = false;
  bool may_read_dead_letters = false;
  bool may_read_bodies = false;
  bool has_filters = false;  // Whether a key, a time or an outcome narrows the search.

  [[nodiscard]] bool Includes(SearchPlace place) const;
};

/// Says in whole sentences what the search has covered so far, and what it has to leave out.
/// `extent` provides the facts about the history.
[[nodiscard]] std::string DescribeSearch(const SearchProgress& progress, const SearchScope& scope,
                                         const responses::SearchExtent& extent);

}  // namespace sluice::admin
